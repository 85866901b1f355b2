# frozen_string_literal: true

module Rollcall
  # One call of LoginsMirror#connect.
  class Connection
    def initialize(org, directory, rules, report, logger)
      @org = org
      @directory = directory
      @rules = rules
      @report = report
      @logger = logger
    end

    # Creates the directory unless it exists, and makes the customer follow it.
    # @param roles [Array<String>] the option of this name
    # @param settings [Hash{Symbol => Object}] the fields of a new directory
    def call(roles, settings, imported:)
      shared = @directory.shared_roles
      require_roles(roles, shared)
      defaults = shared.include?(roles.last) ? { default_role: roles.last } : {}
      @directory.create(defaults.merge(settings))
      adopt(imported)
      warn_without_owner
    end

    private

    # No group can give a role that Rollcall lacks, so going live would demote the members who have it. No group needs
    # to give the default role, and a name with "_" is a customer's custom role.
    def require_roles(roles, shared)
      missing = roles.reject { |role| role == roles.last || role.start_with?('_') } - shared
      return if missing.empty?

      @directory.check_url
      raise ConnectRefused, "Rollcall: `roles` has #{quote(missing)}, but Rollcall's shared roles are " \
                            "#{quote(shared)}; create each missing role with `POST /roles`, or use Rollcall's name " \
                            'in `roles` and in your store'
    end

    # Rule 1: records which directory the customer uses. It accepts a directory that is not yet recorded only if the
    # directory has never been live and has no leavers. With a used directory, the next run could remove members who
    # merely share an email with its leavers.
    def adopt(imported)
      store = Store.new(@org)
      @report&.repeat_disconnect(store)
      found = @directory.read
      raise ConnectRefused, CLOSED if found[:closed]
      return if found[:created] == store.directory
      raise ConnectRefused, FOREIGN if found[:was_live]

      refuse_leavers(@directory.leavers, imported)
      store.follow(found[:created])
    end

    # Rule 1: a customer may have unassigned everybody before the export. Its members have then not left.
    def refuse_leavers(leavers, imported)
      return if leavers.empty?
      raise ConnectRefused, "#{FOREIGN}; if you have imported its users, pass `imported: true` instead" unless imported

      members = @rules.list(@org)
      facts = @directory.add_keys(Facts.new(links: {}, members:, people: @directory.people, leavers:))
      removals = Rollcall.decide(facts).steps.count(&:removal?)
      return if 2 * removals <= members.size

      raise ConnectRefused, "Rollcall: connecting #{@org} would remove #{removals} of its #{members.size} members, " \
                            "who have a leaver's email; if they have left, remove them first, and otherwise import a " \
                            'correct file into a new directory'
    end

    # A store that names no owner causes no error, and would show only when the customer goes live. The status cannot
    # name that mistake, because customers read the status.
    def warn_without_owner
      held = held_roles
      return if held.nil? || held.include?('owner')

      @logger.warn(%(Rollcall: #{@org}: `members` returns nobody with the role "owner"; it returns the roles ) \
                   "#{quote(held)}. Going live can remove or demote the real owner, and an owner whom `members` " \
                   'omits keeps access after leaving. Report each owner with the role "owner" in `members` and ' \
                   '`login`.')
    end

    # A failed read only skips the warning, because the customer is already connected.
    def held_roles
      @rules.members(@org).flat_map { |login| login.roles.fetch(@org, []) }
    rescue StandardError
      nil
    end

    def quote(roles) = roles.uniq.sort.inspect
  end
  private_constant :Connection
end
