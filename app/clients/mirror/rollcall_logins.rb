# Code generated from app/clients/ruby/lib. DO NOT EDIT.
# This file needs rollcall.rb.

# frozen_string_literal: true

# SPDX-License-Identifier: Apache-2.0

require_relative 'rollcall'

# Adds LoginsMirror, which holds the rules of provisioning, so that the application only reads and writes its tables.
# Rollcall's docs/guides/rails.md has the steps, and docs/reference/logins.md lists the rules.
module Rollcall
  # A login (an account of the application), as a LoginStore returns it. Every field must be given.
  # @attr id [String]
  # @attr email [String, nil]
  # @attr name [String, nil]
  # @attr verified [Boolean] the login's owner has proved that they read mail to `email`
  # @attr staff [Boolean] the login has rights beyond its customers, so no provider or invitation may take it over
  # @attr roles [Hash{String => Array<String>}] has a key for each customer of which the login is a member, even if
  #   the member is suspended or has no role. An owner has the role 'owner'.
  LoginRow = Struct.new(:id, :email, :name, :verified, :staff, :roles, keyword_init: true) do
    def initialize(id:, email:, name:, verified:, staff:, roles:)
      names = roles.to_h { |org, held| [org.to_s, held.map(&:to_s)] }
      super(id: id.to_s, email:, name:, verified:, staff:, roles: names)
    end

    def member?(org) = roles.key?(org)
    def role?(org, role) = roles.fetch(org, []).include?(role)
    def owner?(org) = role?(org, 'owner')
  end

  # The result of LoginsMirror#accept. Exactly one field is set.
  # @attr login [String, nil] the id of the new member's login
  # @attr refusal [String, nil] 'expired', 'spelling', 'unavailable', 'off', 'unconfirmed', 'unassigned', 'conflict',
  #   'member' or 'full'
  Acceptance = Struct.new(:login, :refusal, keyword_init: true)

  # Reads and writes the application's logins and memberships. Include this module in your class, and write its first
  # nine methods. Each gets the customer's id as `org`, and each write runs in the mirror's transaction.
  # rubocop:disable Lint/UnusedMethodArgument -- An editor shows these names.
  module LoginStore
    # Returns the customer's members, also suspended ones. A row's `roles` may omit the other customers.
    # @return [Enumerable<LoginRow>]
    def members(org) = raise(NotImplementedError)

    # Returns the login with its roles at all customers. Returns nil if the login does not exist or is anonymised, or
    # if you have replaced its email.
    # @return [LoginRow, nil]
    def login(org, id) = raise(NotImplementedError)

    # Returns the ids of all logins that have this lower-case email in any case, verified or not, or that can sign in
    # by it. It may return too many.
    # @return [Enumerable<#to_s>]
    def holders(org, email) = raise(NotImplementedError)

    # Adds a verified login without a usable password. The email needs a unique index.
    # @return [#to_s] the login's id
    def add_login(org, email, name) = raise(NotImplementedError)

    # Stores the email as verified, in one write, and gives up the old one.
    def set_email(org, id, email) = raise(NotImplementedError)

    # Ends whatever signs the login in by itself: its password, sessions, passkeys, linked sign-ins, API keys, further
    # addresses, and pending resets and changes of email. It keeps mere second factors.
    def end_credentials(org, id) = raise(NotImplementedError)

    # Adds the membership, or revives a removed one. If a member has only one role, store the first.
    # @param roles [Array<String>] from the highest to the lowest
    def add_member(org, id, roles) = raise(NotImplementedError)

    # Writes `new` where the member's roles still are `old`, because the member may just have become an owner.
    # @param old [Array<String>]
    # @param new [Array<String>]
    def set_roles(org, id, old, new) = raise(NotImplementedError)

    # Ends the membership, which may already be gone, and the member's API keys at this customer. Afterwards `members`
    # and `login` both omit the membership. An owner who cannot be removed stays in both.
    def remove_member(org, id) = raise(NotImplementedError)

    # Optional. Returns true if the customer may have one more member.
    def seat?(org) = true

    # Optional. Stores the name that the provider has for the person.
    def set_name(org, id, name) = nil

    # Optional. Runs after a member has been added, changed or removed, for teams and profiles.
    # @param person [Person, nil] nil for a leaver
    def synced(org, id, person) = nil
  end
  # rubocop:enable Lint/UnusedMethodArgument

  # Checks the options of LoginsMirror.
  module LoginOptions
    REQUIRED = %i[members login holders add_login set_email end_credentials add_member set_roles remove_member].freeze

    def self.check_others(options)
      raise Error, 'Rollcall: `logins` replaces the callbacks; drop the option `app`' if options.key?(:app)
      return if options.fetch(:domains, true)

      raise Error, 'Rollcall: `logins` relies on verified domains; drop the option `domains`'
    end

    def self.check_roles(roles, guest)
      raise Error, 'Rollcall: `roles` is empty; list what a provider may give, with the default last' if roles.empty?
      raise Error, "Rollcall: a provider must not name owners; remove 'owner' from `roles`" if roles.include?('owner')
      raise Error, "Rollcall: a guest must not be an 'owner'; set `guest` to another role" if guest == 'owner'
      raise Error, 'Rollcall: a role has an empty name; correct `roles` or `guest`' if [*roles, guest].include?('')
    end

    def self.check_store(store)
      LoginStore.instance_methods.each do |name|
        declared = LoginStore.instance_method(name)
        own = store.public_method(name) if store.respond_to?(name)
        next if own && own.owner != LoginStore ? takes?(own, declared.arity) : !REQUIRED.include?(name)

        signature = "#{name}(#{declared.parameters.map(&:last).join(', ')})"
        raise Error, "Rollcall: `logins` lacks the method `#{signature}`; write it as Rollcall::LoginStore describes"
      end
    end

    def self.takes?(method, count) = method.arity.negative? || method.arity == count
  end

  # Makes the mirror's three callbacks from a LoginStore, and admits invited people.
  class LoginRules
    include Renamer

    def initialize(store, roles, guest)
      @store = store
      @roles = roles
      @guest = guest
    end

    # Anybody can sign up with another person's email, so only a verified email may match a member to a person.
    def list(org)
      Locks.read { @store.members(org).to_a }.to_h do |login|
        require_member(org, login)
        email = login.email if login.verified
        keep = login.owner?(org) || login.role?(org, @guest)
        [login.id, Member.new(email:, name: login.name, keep:)]
      end
    end

    # A provider can send any email, so it gets logins only within the customer's verified domains.
    def create(org, person, owns)
      return unless owns.call(person.email) && seat?(org)

      ids = holders(org, person.email)
      return @store.add_login(org, person.email, person.name) if ids.empty?

      login = usable_holder(org, ids, person.email)
      login.id if login&.verified
    end

    def changed(org, id, person, owns)
      login = @store.login(org, id) if person
      return remove(org, id) unless login

      if login.member?(org)
        update_roles(org, login, person)
      else
        return if login.staff
        raise Run::Declined unless seat?(org) # The link stays closed, so the next run tries again.

        join(org, login, person, owns)
      end
      rename(org, login, person) if may_rename?(org, login, person, owns)
      call_optional(:synced, org, id, person)
    end

    # @return [String] the member's verified email in lower case, or ''
    def email_of(org, id) = (verified_member(org, id)&.email || '').to_s.downcase

    # Writes only the email, so that roles which were set by hand stay.
    def repeat_rename(org, id, person, owns)
      login = verified_member(org, id)
      raise Run::Declined unless login && may_rename?(org, login, person, owns) && free?(org, login, person.email)

      @store.set_email(org, id, person.email)
    end

    # Makes the owner of a mailbox a member, or verifies one. The caller holds the customer's lock.
    # @yieldparam login [LoginRow, nil] the usable login that holds the email
    # @yieldreturn [String, nil] a refusal, if the directory does not permit the invitation
    # @return [Acceptance]
    def admit(org, email, guest)
      ids = holders(org, email)
      login = usable_holder(org, ids, email)
      refusal = yield(login) || obstacle(org, ids, login)
      return Acceptance.new(refusal:) if refusal

      id = login ? login.id : @store.add_login(org, email, '').to_s
      hand_over(org, id, email)
      @store.add_member(org, id, [guest ? @guest : @roles.last]) unless login&.member?(org)
      Acceptance.new(login: id)
    end

    def holders(org, email) = @store.holders(org, email).map(&:to_s).uniq

    private

    # A row with a misspelt customer would hide the role 'owner', and going live would then remove that owner.
    def require_member(org, login)
      return if login.member?(org)

      raise Error, "Rollcall: `members` has returned the login '#{login.id}' without the customer's key; " \
                   "add the key '#{org}' to its `roles`"
    end

    def verified_member(org, id)
      login = @store.login(org, id) or return
      login if login.verified && login.member?(org)
    end

    def seat?(org) = !@store.respond_to?(:seat?) || @store.seat?(org)
    def call_optional(name, *arguments) = (@store.public_send(name, *arguments) if @store.respond_to?(name))

    # A database may find rene@ for rené@, and Unicode lower-cases the Kelvin sign to k. Those are other mailboxes, so
    # compare the email again, and ignore case only within ASCII.
    def usable_holder(org, ids, email)
      login = @store.login(org, ids.first) if ids.size == 1
      return if login.nil? || login.staff

      login if login.email.to_s.downcase(:ascii) == email
    end

    # A stranger may have signed up with the email, and may be changing it right now. So write the invited email
    # again, and end the credentials.
    def hand_over(org, id, email)
      @store.set_email(org, id, email)
      @store.end_credentials(org, id)
    end

    def obstacle(org, holders, login)
      return 'conflict' if holders.any? && !login

      'full' unless login&.member?(org) || seat?(org)
    end

    def remove(org, id)
      @store.remove_member(org, id)
      call_optional(:synced, org, id, nil)
    end

    # An email in the customer's domain may have been a former employee's, whose password must not open the new
    # membership. A login in another domain is not the customer's to reset.
    def join(org, login, person, owns)
      @store.end_credentials(org, login.id) if owns.call(login.email)
      @store.add_member(org, login.id, wanted_roles(person))
    end

    # A person's roles are nil until the customer goes live.
    def update_roles(org, login, person)
      return if person.roles.nil? || login.owner?(org)

      held = login.roles.fetch(org)
      wanted = wanted_roles(person)
      @store.set_roles(org, login.id, held, wanted) unless held.to_set == wanted.to_set
    end

    def wanted_roles(person)
      given = @roles & person.roles.to_a
      given.empty? ? [@roles.last] : given
    end

    # Whoever chooses a login's email can reset its password. So a provider may rename only a login that gives no
    # more access than the provider could grant anyway.
    def may_rename?(org, login, person, owns)
      shared = login.roles.except(org).any?
      return false if login.staff || login.owner?(org) || shared

      owns.call(login.email) && owns.call(person.email)
    end

    def rename(org, login, person)
      @store.set_email(org, login.id, person.email) if login.email != person.email && free?(org, login, person.email)
      call_optional(:set_name, org, login.id, person.name) unless person.name.empty? || person.name == login.name
    end

    def free?(org, login, email) = holders(org, email).all?(login.id)
  end

  # A Mirror that takes a LoginStore instead of the three callbacks, and can accept invitations.
  class LoginsMirror < Mirror
    # @return [LoginStore] the option of this name
    attr_reader :logins
    # @return [Array<String>] the option of this name
    attr_reader :roles
    # @return [String] the option of this name
    attr_reader :guest
    # @return [Boolean] the option of this name
    attr_reader :public_members

    # @param logins [LoginStore]
    # @param roles [Array<String>] the roles that a provider may give, from the highest to the default
    # @param guest [String] the role of guests, who stay although the provider has not assigned them
    # @param public_members [Boolean] declares that anybody may become a member, as on a public forum; the default
    #   role may then be the guests' role
    # @param options [Hash] those of Mirror, except `app`; `domains` is always on
    def initialize(logins:, roles:, guest: 'guest', public_members: false, **options)
      @logins = logins
      @roles = roles.map(&:to_s).freeze
      @guest = guest.to_s
      @public_members = public_members
      LoginOptions.check_others(options)
      LoginOptions.check_roles(@roles, @guest)
      LoginOptions.check_store(logins)
      @rules = LoginRules.new(logins, @roles, @guest)
      super(**options, app: @rules, domains: true)
    end

    # Connects as Mirror#connect does. It also logs a warning if the store reports no owner, or if `roles` does not
    # fit Rollcall.
    # @return [String] the set-up link
    def connect(org, **options)
      link = super
      problems = @http.session { |http| Store.on_primary { Integration.new(self, org.to_s, http).problems } }
      problems.each { |problem| log_warning(org, problem) }
      link
    end

    # Accepts an invitation. Call it outside your transactions, from a button's POST, because mail scanners open links.
    # The button is on the page of the secret link that you have mailed to exactly this email.
    # The call ends the login's credentials, so let the person choose a password afterwards.
    # A refusal changes no login or membership. Nor does an error of the store, which reaches the caller.
    # @param expires [Time] the end of the invitation
    # @param guest [Boolean] the administrator has invited a guest, whom the provider need not assign
    # @param confirmed [Boolean] the administrator has confirmed the invitation after the refusal 'unconfirmed'
    # @return [Acceptance]
    def accept(org, email, expires:, guest: false, confirmed: false)
      return Acceptance.new(refusal: 'expired') if expires <= Time.now

      email = email[/\S(?:.*\S)?/m].to_s # Unlike `strip`, this drops exactly the ASCII blanks.
      return Acceptance.new(refusal: 'spelling') if email.empty? || email.downcase != email.downcase(:ascii)

      status = logging_errors(org) { catch_up(org) }
      outsiders = status && logging_errors(org) { possible_outsiders(org, status) }
      return Acceptance.new(refusal: 'unavailable') unless outsiders

      admission = Admission.new(@rules, org.to_s, email.downcase, guest:, confirmed:)
      result = Store.on_primary { admission.call(status, outsiders) { |error| log(org, error) } }
      result.login ? link_member(org.to_s, result) : result
    end

    private

    # Returns the active people who may be no members. A rehearsal's status names none, so then ask for everybody.
    def possible_outsiders(org, status)
      status.state == 'rehearsal' ? with_directory(org, &:people) : status.waiting + status.pending
    end

    # The run links the new member to the person. It removes the member again if that person has left.
    def link_member(org, result)
      logging_errors(org) { catch_up(org) }
      removed = logging_errors(org) { Store.on_primary { !@logins.login(org, result.login)&.member?(org) } }
      removed ? Acceptance.new(refusal: 'unassigned') : result
    end

    def logging_errors(org)
      yield
    rescue StandardError => e
      log(org, e)
      nil
    end

    # A released application's logger needs only the method `error`.
    def log_warning(org, problem)
      logger = @options[:logger]
      logger.warn("Rollcall: #{org}: #{problem}") if logger.respond_to?(:warn)
    end

    def log(org, error)
      @options[:logger].error("Rollcall: #{org}: invitation: #{error.full_message(highlight: false)}")
    end
  end

  # Judges one invitation, and admits the person, in one transaction.
  class Admission
    def initialize(rules, org, email, guest:, confirmed:)
      @rules = rules
      @org = org
      @email = email
      @guest = guest
      @confirmed = confirmed
    end

    # @param outsiders [Array<Person>] includes each active person who is no member
    # @yieldparam error [StandardError] the error of an after_commit hook, which cannot undo the acceptance
    # @return [Acceptance]
    def call(status, outsiders)
      result = outcome = nil
      Locks.new.transaction do |connection|
        outcome = connection.current_transaction.state
        result = judge(status, outsiders)
        raise ActiveRecord::Rollback if result.refusal
      end
      result or raise Error, 'Rollcall: a method of `logins` has rolled the transaction back'
    rescue StandardError => e
      raise unless outcome&.committed?

      yield e
      result
    end

    private

    def judge(status, outsiders)
      return Acceptance.new(refusal: 'off') if status.state == 'off' || !lock_customer
      # The run has not finished with a pending person, so it cannot tell whether that person is a leaver's successor.
      return Acceptance.new(refusal: 'unavailable') if status.state == 'live' && invited_among(status.pending).any?

      @rules.admit(@org, @email, @guest) { |login| refusal_of(login, status, outsiders) }
    end

    # Raising the revision locks the customer's row, and makes an overlapping run give up its outdated plan.
    # @return [Boolean] false if the customer is not connected
    def lock_customer
      connected = Rollcall::DirectoryRecord.where(customer: @org).where.not(directory: '')
      connected.update_all('revision = revision + 1').positive?
    end

    # The next run follows the login's link, whoever has read the mail. It would remove a leaver again, or give the
    # login a removed person's roles.
    def refusal_of(login, status, outsiders)
      live = status.state == 'live'
      waiting = live ? invited_among(status.waiting) : []
      link = link_of(login)
      return refusal_of_member(login, link, waiting) if login&.member?(@org)

      removed = outsiders.find { |person| names?(link, person) }
      live ? refusal_when_live(link, removed, waiting) : refusal_in_rehearsal(removed)
    end

    # An unverified member is matched to nobody, but the invitation proves the mailbox.
    def refusal_of_member(login, link, waiting)
      return 'member' if waiting.empty?
      return 'conflict' if claimed?(link)
      return 'member' if login.verified || @guest

      'unconfirmed' unless @confirmed
    end

    def refusal_when_live(link, removed, waiting)
      return refusal_without_person(link) if waiting.empty?
      return 'conflict' if another_persons?(link, removed, waiting)

      'unconfirmed' if !@confirmed && waiting.any? { |person| doubtful?(person) }
    end

    def another_persons?(link, removed, waiting)
      (removed || !link.left?) && !waiting.all? { |person| names?(link, person) }
    end

    def refusal_without_person(link) = ('unassigned' if !@guest || claimed?(link))
    def refusal_in_rehearsal(removed) = ('conflict' if removed && !removed.addresses.include?(@email))
    def invited_among(people) = people.select { |person| person.addresses.include?(@email) }

    # Checks whether the login belongs to a person whom the provider manages, or who has left.
    def claimed?(link) = link.open? || !link.key.empty?
    def names?(link, person) = link.id == person.id || (person.assigned? && link.key == person.key)

    def link_of(login)
      row = login && Rollcall::LinkRecord.find_by(customer: @org, login: login.id)
      row ? Link.new(row.user_id, row.user_key, row.state) : EMPTY_LINK
    end

    # A link means that the login may be a leaver's, or that the application has removed the person. After a restore,
    # an unconfirmed person may have left since the backup.
    def doubtful?(person)
      links = Rollcall::LinkRecord.where(customer: @org)
      !person.confirmed || links.exists?(user_id: person.id) || links.exists?(login: @rules.holders(@org, @email))
    end
  end

  private_constant :LoginOptions, :LoginRules, :Admission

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
