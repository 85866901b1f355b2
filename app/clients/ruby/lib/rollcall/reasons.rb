# frozen_string_literal: true

module Rollcall
  # Rule 21: says why people wait. It only reads.
  class Reasons
    # @param links [Hash{String => Link}] by login, as the run has left them
    # @yieldparam email [String] the block returns true if it is in a verified domain
    def initialize(rules, org, links, &owns)
      @rules = rules
      @org = org
      @links = links
      @linked_ids = links.values.to_set(&:id)
      @owns = owns
    end

    # @return [Array<Waiting>]
    def add_to(people)
      return [] if people.empty?

      seat, holders = Locks.read { [@rules.seat?(@org), people.map { |person| holder_of(person.email) }] }
      people.zip(holders).map do |person, holder|
        Waiting.new(**person.to_h, reason: reason_of(person, visible(holder, person.email), seat))
      end
    end

    private

    # @attr ids [Array<String>] all logins that hold an email
    # @attr login [LoginRow, nil] the login, if there is exactly one
    Holder = Struct.new(:ids, :login)
    NO_HOLDER = Holder.new([], nil).freeze

    def holder_of(email)
      return NO_HOLDER unless email.include?('@')

      ids = @rules.holders(@org, email)
      Holder.new(ids, @rules.only_login(@org, ids))
    end

    # A provider can send any email, and the customer reads the reasons. So they must not tell whether an email outside
    # the customer's domains has a login, unless that is a present or former member's.
    def visible(holder, email)
      own = holder.ids.any? { |id| @links.key?(id) } || member?(holder)
      holder.ids.empty? || own || @owns.call(email) ? holder : NO_HOLDER
    end

    def member?(holder) = holder.login&.member?(@org)

    def reason_of(person, holder, seat)
      obstacle(person, holder, seat) || doubt(person, holder.login) || missing_proof(holder.login)
    end

    # No invitation ends these reasons.
    def obstacle(person, holder, seat)
      return 'email' unless person.email.include?('@')
      return 'staff' if holder.login&.staff
      return 'conflict' if conflict?(holder, person.email)

      'seat' unless seat || member?(holder)
    end

    def conflict?(holder, email)
      login = holder.login
      return holder.ids.any? unless login&.usable_for?(email)

      login.member?(@org) && (login.verified || @links.fetch(login.id, EMPTY_LINK).open?)
    end

    # Only a confirmed invitation ends these reasons.
    def doubt(person, login)
      return 'restored' unless person.confirmed
      return 'removed' if @linked_ids.include?(person.id)

      'former' if login && !login.member?(@org) && @links.key?(login.id)
    end

    def missing_proof(login)
      return 'domain' if login.nil? || login.verified

      login.owner?(@org) ? 'owner' : 'unverified'
    end
  end
  private_constant :Reasons
end
