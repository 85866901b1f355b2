# frozen_string_literal: true

module Rollcall
  # Finds a store or options that do not fit Rollcall. Such a mistake causes no error, and would show only when the
  # customer goes live. The status cannot name it, because customers read the status.
  class Integration
    def initialize(mirror, org, http)
      @mirror = mirror
      @org = org
      @http = http
    end

    # @return [Array<String>]
    def problems = [unless_failed { check_owner }, unless_failed { check_shared_roles }, check_default_role].compact

    private

    # A failed read only skips its comparison, because `connect` has already succeeded.
    def unless_failed
      yield
    rescue StandardError
      nil
    end

    def check_owner
      members = Locks.read { @mirror.logins.members(@org).to_a }
      return if members.any? { |login| login.owner?(@org) }

      held = members.flat_map { |login| login.roles.fetch(@org, []) }
      %(`members` returns nobody with the role "owner"; it returns the roles #{quote(held)}. ) \
        'Going live can remove or demote the real owner, and an owner whom `members` omits keeps access after ' \
        'leaving. Report each owner with the role "owner" in `members` and `login`.'
    end

    # No group needs to give the default role, and a name with "_" is a customer's custom role.
    def check_shared_roles
      mapped = @mirror.roles.reject { |role| role == @mirror.roles.last || role.start_with?('_') }
      return if mapped.empty?

      shared = read_shared_roles
      missing = mapped - shared
      return if missing.empty?

      "`roles` has #{quote(missing)}, but Rollcall's shared roles are #{quote(shared)}. " \
        'No group can give a missing role, so going live demotes the members who have it. ' \
        "Create it with `POST /roles`, or use Rollcall's name in `roles` and in your store."
    end

    def read_shared_roles
      roles = @http.request('GET', '/roles', patience: 0.2)
      raise Error, INCOMPLETE unless roles.is_a?(Array)

      roles.map { |role| role.fetch(:name) }
    end

    def check_default_role
      return if @mirror.public_members || @mirror.roles.last != @mirror.guest

      %(The default role "#{@mirror.guest}", the last of `roles`, is a guests' role. ) \
        'Members with it stay although the provider has not assigned them, so a leaver can keep access. ' \
        'End `roles` with another role, or set `public_members` if anybody may be a member.'
    end

    def quote(roles) = roles.uniq.sort.inspect
  end

  private_constant :Integration
end
