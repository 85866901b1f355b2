# frozen_string_literal: true

module Rollcall
  # A method of a LoginStore, or the option `roles`, is not what the rules rely on. The message begins with its name.
  class CheckFailed < Error; end

  # Exercises the nine methods of a mirror's LoginStore. It needs no server, and leaves logins in the domain
  # check.example in the database. It cannot check `staff`, or credentials other than those that `signs_in` tries.
  # @param mirror [LoginsMirror]
  # @param customers [Array(#to_s, #to_s)] the ids of two customers
  # @param sign_up [#call] gets an email, runs your ordinary sign-up, and returns the login's id. With logins per
  #   tenant, it signs up at the first customer.
  # @param signs_in [#call] gets a login's id, and returns true if that sign-up's password or session still signs it in
  # @param sign_up_verifies [Boolean] declares that nobody can sign up without following a mailed link. Otherwise
  #   `sign_up` must follow no link.
  # @param owner [#to_s, nil] the id of a login that owns the first customer; the check only reads it
  # @param has_access [#call, nil] gets the ids of a customer and a login, and returns true if your application lets the
  #   login use that customer's data
  # @raise [CheckFailed]
  # @return [true]
  def self.check_logins(mirror, customers:, sign_up:, signs_in:, sign_up_verifies: false, owner: nil, has_access: nil)
    orgs = customers.map(&:to_s).uniq
    raise Error, 'Rollcall: set `customers` to the ids of two different customers' unless orgs.size == 2

    options = CheckOptions.new(sign_up:, signs_in:, sign_up_verifies:, owner:, has_access:)
    LoginsCheck.new(mirror, orgs, options).call
    true
  end

  CheckOptions = Struct.new(:sign_up, :signs_in, :sign_up_verifies, :owner, :has_access, keyword_init: true)

  # Words what a check expects and finds, and compares the two.
  module Expectations
    private

    def describe_roles(roles, org) = roles ? "the roles #{roles.inspect} at #{org}" : "no membership at #{org}"
    def describe_email(email, verified) = "the #{verified ? 'verified' : 'unverified'} email #{email}"
    def describe_sign_in(succeeds) = succeeds ? 'a sign-in' : 'no sign-in'
    def id_in(row) = row ? "the login #{row.id}" : 'no login'
    def email_in(row) = row ? describe_email(row.email, row.verified) : 'no login'
    def roles_in(row, org) = describe_roles(row && row.roles[org], org)

    # Both reads must show the effect of a write. If only one misses it, that read is wrong.
    def compare(name, duty, expected, by_login, by_members)
      demand(name, duty, expected, by_login) { [by_login, by_members].include?(expected) }
      expect(:login, "show the login at all customers after `#{name}`", expected, by_login)
      expect(:members, "show the customer's members after `#{name}`", expected, by_members)
    end

    def expect(name, duty, expected, found) = demand(name, duty, expected, found) { found == expected }

    def demand(name, duty, expected, found)
      raise CheckFailed, "Rollcall: `#{name}` must #{duty}: expected #{expected}, found #{found}" unless yield
    end
  end

  # Calls a LoginStore as the mirror does, with a transaction for each call. The default is the first customer.
  class CheckedStore
    include Expectations

    def initialize(store, org)
      @store = store
      @org = org
    end

    def call(name, *arguments, org: @org)
      Store.on_primary do
        results = Locks.new.transaction { [@store.public_send(name, org, *arguments)] }
        raise Error, 'it has rolled the transaction back' unless results

        block_given? ? yield(results.first) : results.first
      end
    rescue StandardError => e
      raise CheckFailed, "Rollcall: `#{name}` has failed: #{e.message}"
    end

    # @return [Boolean] false if the store has refused the write
    def try_write(name, *arguments)
      call(name, *arguments)
      true
    rescue CheckFailed
      false
    end

    def find(id, org: @org) = call(:login, id, org:) { |row| row && checked(row) }
    def login(id) = find(id).tap { |row| expect(:login, 'return a login that exists', "the login #{id}", id_in(row)) }
    def holders(email, org: @org) = call(:holders, email, org:) { |ids| ids.map(&:to_s) }

    def member(id, org: @org)
      call(:members, org:) { |rows| rows.map { |row| checked_member(row, org) }.find { |row| row.id == id } }
    end

    def expect_holder(name, duty, email, id, holds:)
      found = holders(email)
      demand(name, duty, "ids #{holds ? 'with' : 'without'} #{id} for #{email}", found) { found.include?(id) == holds }
    end

    # `login` always gets the first customer, because it must return the roles at the second one too.
    def expect_roles(name, duty, id, roles, org: @org)
      compare(name, duty, describe_roles(roles, org), roles_in(login(id), org), roles_in(member(id, org:), org))
    end

    def expect_email(name, duty, id, expected)
      compare(name, duty, expected, email_in(login(id)), email_in(member(id)))
    end

    private

    def checked(row) = row.is_a?(LoginRow) ? row : raise(Error, "expected a LoginRow, found a #{row.class}")

    def checked_member(row, org)
      return row if checked(row).member?(org)

      raise Error, "expected the key #{org} in the roles of login #{row.id}, found #{row.roles}"
    end
  end

  # Checks the options of a LoginsMirror that its constructor accepts, although they cannot work.
  class RolesCheck
    include Expectations

    NAME = /\A([a-z0-9][a-z0-9_.:-]{0,62}|_[a-z0-9_.:-]{1,62})\z/

    def call(mirror)
      mirror.roles.each do |role|
        expected = 'at most 63 lower-case letters, digits and inner marks (-_.:)'
        demand(:roles, 'have names that a role in Rollcall can have', expected, role.inspect) { role.match?(NAME) }
      end
    end
  end

  # Holds the customers and roles of a check, and makes the calls that several of its steps share.
  class CheckTrial
    include Expectations

    def initialize(mirror, customers, options)
      @mirror = mirror
      @one, @other = customers
      @store = CheckedStore.new(mirror.logins, @one)
      @options = options
      @low = [mirror.roles.last]
      @high = [mirror.roles.first]
      @suffix = SecureRandom.hex(4) # An earlier check may have left its logins.
    end

    private

    def add_member(id, roles, org: @one)
      @store.call(:add_member, id, roles, org:)
      @store.expect_roles(:add_member, 'store the roles', id, roles, org:)
    end

    def change_roles(id, old, new)
      @store.call(:set_roles, id, old, new)
      @store.expect_roles(:set_roles, 'write the new roles', id, new)
    end

    def remove_member(id)
      @store.call(:remove_member, id)
      @store.expect_roles(:remove_member, 'end the membership', id, nil)
    end

    def email_of(name) = "#{name}.#{@suffix}@check.example"

    # A column of integers or UUIDs refuses other ids, so the unknown id has the same form.
    def unknown_id_like(id)
      case id
      when /\A\d+\z/ then '2000000000'
      when /\A[-\h]{23}-\h{12}\z/ then SecureRandom.uuid
      end
    end

    # Some libraries for passwords raise an error for a login that has none.
    def try_sign_in(id)
      @options.signs_in.call(id)
    rescue StandardError
      false
    end

    def expect_sign_in(name, duty, id, succeeds)
      expect(name, duty, describe_sign_in(succeeds), describe_sign_in(@options.signs_in.call(id)))
    end

    def expect_access(name, duty, id, expected)
      return unless @options.has_access

      expect(name, duty, expected, @options.has_access.call(@one, id) ? 'access' : 'no access')
    end

    def expect_other_customer(name, id)
      @store.expect_roles(name, 'leave other customers alone', id, @per_tenant ? nil : @low, org: @other)
    end
  end

  # One call of `Rollcall.check_logins`. Ann and Bob sign up, and Cy is added. Each step builds on the rows that the
  # earlier steps have left.
  class LoginsCheck < CheckTrial
    STEPS = %i[check_sign_ups check_lookups check_tenancy check_owner check_end_credentials check_add_member
               check_second_customer check_add_login check_new_member check_guests check_set_roles check_set_email
               check_invited_member check_remove_member check_absent_roles check_absent_email].freeze

    def call
      RolesCheck.new.call(@mirror)
      STEPS.each { |step| send(step) }
    end

    private

    def check_sign_ups
      @ann, @bob = %w[Ann bob].map { |name| @options.sign_up.call(email_of(name)).to_s }
      [@ann, @bob].each { |id| expect_sign_in(:signs_in, 'accept a new sign-up', id, true) }
      login = @store.login(@ann)
      expect(:login, 'call a sign-up verified exactly if `sign_up_verifies` is set',
             describe_email(login.email, @options.sign_up_verifies), email_in(login))
    end

    def check_lookups
      @store.expect_holder(:holders, 'find the sign-up of Ann@ for ann@', email_of('ann'), @ann, holds: true)
      @store.expect_holder(:holders, 'not find other emails', email_of('ann'), @bob, holds: false)
      unknown = unknown_id_like(@ann)
      expect(:login, 'return nil for an unknown id', id_in(nil), id_in(@store.find(unknown))) if unknown
    end

    # With logins per tenant, the second customer does not know Ann, and a sign-up may be a member of the first one.
    def check_tenancy
      @per_tenant = !@store.find(@ann, org: @other) || !@store.holders(email_of('ann'), org: @other).include?(@ann)
      return if @per_tenant

      expect(:login, 'not call a mere sign-up a member', roles_in(nil, @one), roles_in(@store.login(@ann), @one))
    end

    def check_owner
      return unless (id = @options.owner&.to_s)

      { login: @store.login(id), members: @store.member(id) }.each do |name, row|
        demand(name, 'report the owner, wherever you store the ownership', "the role 'owner' for the login #{id}",
               roles_in(row, @one)) { row&.owner?(@one) }
      end
    end

    def check_end_credentials
      @store.call(:end_credentials, @ann)
      expect_sign_in(:end_credentials, 'end the credentials', @ann, false)
      expect_sign_in(:end_credentials, 'leave other logins alone', @bob, true)
    end

    def check_add_member
      [@ann, @bob].each do |id|
        login = @store.login(id)
        login.member?(@one) ? change_roles(id, login.roles[@one], @low) : add_member(id, @low)
        @store.expect_email(:add_member, 'leave the email alone', id, email_in(login))
      end
    end

    def check_second_customer
      @store.expect_roles(:add_member, 'leave other customers alone', @ann, nil, org: @other)
      [@ann, @bob].each { |id| add_member(id, @low, org: @other) } unless @per_tenant
    end

    def check_add_login
      @cy = @store.call(:add_login, email_of('cy'), 'Cy').to_s
      expect(:add_login, 'add a verified login, and return its id', describe_email(email_of('cy'), true),
             email_in(@store.find(@cy)))
      @store.expect_holder(:holders, 'find a verified email', email_of('cy'), @cy, holds: true)
      expect(:add_login, 'add a login without credentials', describe_sign_in(false), describe_sign_in(try_sign_in(@cy)))
    end

    def check_new_member
      @store.expect_roles(:add_login, 'add no membership', @cy, nil) unless @per_tenant
      add_member(@cy, @high)
      remove_member(@cy)
      @store.expect_roles(:remove_member, 'leave other members alone', @ann, @low)
    end

    # An application without guests may refuse their role, unless it has named that role.
    def check_guests
      guest = [@mirror.guest]
      if guest == ['guest']
        return unless @store.try_write(:add_member, @cy, guest)
      else
        @store.call(:add_member, @cy, guest)
      end
      @store.expect_roles(:add_member, "store the guests' role", @cy, guest)
      @high = guest if @high == @low # A change of roles needs a second role.
    end

    def check_set_roles
      @store.call(:set_roles, @ann, @high, @high)
      @store.expect_roles(:set_roles, 'write only where the roles still are the old ones', @ann, @low)
      change_roles(@ann, @low, @high)
      @store.expect_roles(:set_roles, 'leave other members alone', @bob, @low)
      expect_other_customer(:set_roles, @ann)
    end

    def check_set_email
      bobs_email = email_in(@store.login(@bob))
      @store.call(:set_email, @ann, email_of('anna'))
      @store.expect_email(:set_email, 'store the email as verified', @ann, describe_email(email_of('anna'), true))
      @store.expect_email(:set_email, 'leave other logins alone', @bob, bobs_email)
      @store.expect_holder(:holders, 'find a verified email', email_of('anna'), @ann, holds: true)
      @store.expect_holder(:set_email, 'give up the old one', email_of('ann'), @ann, holds: false)
    end

    # An invitation ends the credentials after it has verified the email, also for a member.
    def check_invited_member
      @store.call(:end_credentials, @ann)
      @store.expect_roles(:end_credentials, 'keep the membership', @ann, @high)
      @store.expect_email(:end_credentials, 'keep the email', @ann, describe_email(email_of('anna'), true))
    end

    # Bob is removed, because his credentials still work.
    def check_remove_member
      expect_access(:has_access, 'admit a member', @bob, 'access')
      remove_member(@bob)
      expect_access(:remove_member, 'end the access', @bob, 'no access')
      remove_member(@bob) # The membership may already be gone.
      expect_other_customer(:remove_member, @bob)
      @store.expect_holder(:holders, 'find a removed member', email_of('bob'), @bob, holds: true)
      add_member(@bob, @high)
    end

    # A table may be unable to store a member without a role. If it can, both reads must return that member, or the
    # mirror could not remove it.
    def check_absent_roles
      remove_member(@bob)
      return unless @store.try_write(:add_member, @bob, [])

      held = @store.login(@bob).roles[@one]
      found = [held, @store.member(@bob)].map { |result| result ? 'a membership' : 'no membership' }
      compare(:add_member, 'keep a member without roles', 'a membership', *found)
      change_roles(@bob, held, @high)
    end

    def check_absent_email
      return unless @store.try_write(:set_email, @ann, nil)

      expect(:members, 'return a member without an email', "the login #{@ann}", id_in(@store.member(@ann)))
      @store.find(@ann)
    end
  end

  private_constant :CheckOptions, :Expectations, :CheckedStore, :RolesCheck, :CheckTrial, :LoginsCheck
end
