# Code generated from app/clients/ruby/lib. DO NOT EDIT.
# This file needs rollcall.rb and rollcall_logins.rb.

# frozen_string_literal: true

# SPDX-License-Identifier: Apache-2.0

require 'securerandom'
require_relative 'rollcall_logins'

# Adds `check_logins`, for the application's own tests.
module Rollcall
  # A method of a LoginStore does not do what the rules rely on. The message begins with its name.
  class CheckFailed < Error; end

  # Exercises the nine methods of a mirror's LoginStore. It needs no server, and leaves logins in the domain
  # check.example in the database. It cannot check `staff`, or credentials other than those that `signs_in` tries.
  # @param mirror [LoginsMirror]
  # @param customers [Array(#to_s, #to_s)] the ids of two customers
  # @param sign_up [#call] gets an email, runs your ordinary sign-up with a password, follows no link, and returns the
  #   login's id
  # @param signs_in [#call] gets a login's id, and returns true if that password still signs it in
  # @raise [CheckFailed]
  # @return [true]
  def self.check_logins(mirror, customers:, sign_up:, signs_in:)
    orgs = customers.map(&:to_s).uniq
    raise Error, 'Rollcall: set `customers` to the ids of two different customers' unless orgs.size == 2

    LoginsCheck.new(mirror, orgs, sign_up, signs_in).call
    true
  end

  # Calls a LoginStore as the mirror does, with a transaction for each call.
  class CheckedStore
    def initialize(store)
      @store = store
    end

    def call(name, *arguments)
      Store.on_primary do
        results = Locks.new.transaction { [@store.public_send(name, *arguments)] }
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

    def login(org, id) = call(:login, org, id) { |row| row && checked(row) }
    def member(org, id) = call(:members, org) { |rows| rows.map { |row| checked(row) }.find { |row| row.id == id } }
    def holders(org, email) = call(:holders, org, email) { |ids| ids.map(&:to_s) }

    private

    def checked(row) = row.is_a?(LoginRow) ? row : raise(Error, "it has returned a #{row.class}, and no LoginRow")
  end

  # One call of `Rollcall.check_logins`. Each step builds on the rows that the earlier steps have left.
  class LoginsCheck
    UNKNOWN_ID = '2000000000'

    def initialize(mirror, customers, sign_up, signs_in)
      @store = CheckedStore.new(mirror.logins)
      @one, @other = customers
      @low = [mirror.roles.last]
      @guest = [mirror.guest]
      @high = mirror.roles.size > 1 ? [mirror.roles.first] : @guest
      @suffix = SecureRandom.hex(4) # An earlier check may have left its logins.
      @sign_up = sign_up
      @signs_in = signs_in
    end

    def call
      check_sign_ups
      check_holders
      check_add_member
      check_set_roles
      check_end_credentials
      check_set_email
      check_remove_member
      check_add_login
      check_absent_roles
      check_absent_email
    end

    private

    def check_sign_ups
      @ann, @bob = %w[Ann bob].map { |name| @sign_up.call(email_of(name)).to_s }
      demand(:signs_in, 'accept the password of a new sign-up', signs_in?(@ann) && signs_in?(@bob))
      login = @store.login(@one, @ann)
      demand(:login, 'return a login that is no member', login&.id == @ann && !login.member?(@one))
      demand(:login, 'not call a mere sign-up verified', !login.verified)
      demand(:login, 'return nil for an unknown id', @store.login(@one, UNKNOWN_ID).nil?) if @ann.match?(/\A\d+\z/)
    end

    def check_holders
      demand(:holders, 'find the unverified sign-up of Ann@ for ann@', holds?(@ann, email_of('ann')))
      demand(:holders, "not find Bob's login for ann@", !holds?(@bob, email_of('ann')))
    end

    def check_add_member
      @store.call(:add_member, @one, @ann, @low)
      expect_roles(:add_member, 'store the roles', @one, @ann, @low)
      demand(:members, "omit another customer's members", @store.member(@other, @ann).nil?)
      demand(:members, 'not call a mere sign-up verified', !@store.member(@one, @ann).verified)
      [[@other, @ann], [@one, @bob], [@other, @bob]].each do |org, id|
        @store.call(:add_member, org, id, @low)
        expect_roles(:add_member, 'store the roles', org, id, @low)
      end
    end

    def check_set_roles
      @store.call(:set_roles, @one, @ann, @high, @high)
      expect_roles(:set_roles, 'write only if the roles still are the old ones', @one, @ann, @low)
      @store.call(:set_roles, @one, @ann, @low, @high)
      expect_roles(:set_roles, 'store the new roles', @one, @ann, @high)
      expect_roles(:set_roles, 'keep the roles at other customers', @other, @ann, @low)
      expect_roles(:set_roles, "keep other members' roles", @one, @bob, @low)
    end

    def check_end_credentials
      @store.call(:end_credentials, @one, @ann)
      demand(:end_credentials, "end the login's password", !signs_in?(@ann))
      demand(:end_credentials, "keep other logins' passwords", signs_in?(@bob))
    end

    def check_set_email
      @store.call(:set_email, @one, @ann, email_of('anna'))
      expect_email(:set_email, @ann, email_of('anna'))
      demand(:set_email, 'give up the old email', !holds?(@ann, email_of('ann')))
    end

    def check_remove_member
      2.times { @store.call(:remove_member, @one, @bob) }
      expect_roles(:remove_member, 'end the membership', @one, @bob, nil)
      expect_roles(:remove_member, 'keep the memberships at other customers', @other, @bob, @low)
      expect_roles(:remove_member, 'keep the other members', @one, @ann, @high)
      @store.call(:add_member, @one, @bob, @high)
      expect_roles(:add_member, 'bring a removed member back, with the new roles', @one, @bob, @high)
    end

    def check_add_login
      @cem = @store.call(:add_login, @one, email_of('cem'), 'Cem').to_s
      demand(:add_login, "return the new login's id", @store.login(@one, @cem))
      expect_roles(:add_login, 'add no membership', @one, @cem, nil)
      @store.call(:add_member, @one, @cem, @guest)
      expect_roles(:add_member, "store the guests' role", @one, @cem, @guest)
      expect_email(:add_login, @cem, email_of('cem'))
    end

    # A table may be unable to store a member without a role. If it can, both reads must return that member, or the
    # mirror could not remove it.
    def check_absent_roles
      return unless @store.try_write(:add_member, @other, @cem, [])

      expect(:add_member, 'keep a member who has no role', @other, @cem) { |row| row&.member?(@other) }
      @store.call(:set_roles, @other, @cem, @store.login(@one, @cem).roles[@other], @high)
      expect_roles(:set_roles, 'give roles to a member who has none', @other, @cem, @high)
    end

    def check_absent_email
      return unless @store.try_write(:set_email, @one, @cem, nil)

      @store.login(@one, @cem)
      demand(:members, 'return a member who has no email', @store.member(@one, @cem))
    end

    def email_of(name) = "#{name}.#{@suffix}@check.example"
    def signs_in?(id) = @signs_in.call(id)
    def holds?(id, email) = @store.holders(@one, email).include?(id)

    def expect_roles(name, duty, org, id, roles)
      expect(name, duty, org, id) { |row| row&.roles&.[](org) == roles }
    end

    def expect_email(name, id, email)
      expect(name, 'store the email as verified', @one, id) { |row| row&.verified && row.email == email }
      demand(:holders, 'find a verified login', holds?(id, email))
    end

    # Tests the effect of a write with both reads. If only one read misses the effect, that read is wrong. `login`
    # always gets the first customer, because it must return the roles at the second one too.
    def expect(name, duty, org, id)
      by_login = yield @store.login(@one, id)
      by_members = yield @store.member(org, id)
      demand(name, duty, by_login || by_members)
      demand(:login, "return the email, and the roles at all customers, as `#{name}` has left them", by_login)
      demand(:members, "return the customer's members as `#{name}` has left them", by_members)
    end

    def demand(name, duty, holds)
      raise CheckFailed, "Rollcall: `#{name}` must #{duty}" unless holds
    end
  end

  private_constant :CheckedStore, :LoginsCheck
end
