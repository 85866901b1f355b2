# frozen_string_literal: true

module Rollcall
  # Rule 20: finds the user with whom an unmatched member leaves. Anybody can sign up with another person's email, so
  # an unverified email gives a member nothing. But the member may well be that person, and must not outlast them.
  class Ties
    def initialize(facts)
      @restored = facts.restored
      @people = facts.people.to_h { |person| [person.id, person] }
      @leavers = facts.leavers.to_h { |leaver| [leaver.id, leaver] }
      assigned = facts.people.select(&:assigned?)
      @by_key = assigned.to_h { |person| [person.key, person] }
      @by_address = lowest_by(assigned, :user_name).merge(lowest_by(assigned, :email))
      @leavers_by_email = lowest_by(facts.leavers.select(&:assigned?), :email)
    end

    # @return [Tie, nil] the stored or new tie, with its user's present id and external ID
    def tie_of(link, member)
      email = member.unverified_email
      found = link.tie || tie_to(@by_address[email] || @leavers_by_email[email])
      return unless found

      tie = follow(found)
      return tie if tie.assigned?

      # A new provider that knows the person by another email creates a second user, and never assigns the first.
      tie_to(@by_address[member.address]) || tie
    end

    def removes?(tie, member) = left?(tie) && (tie.assigned? || !member.keep)

    # Checks whether the link has a tie to a user whom the provider has deactivated or deleted.
    def deprovisioned?(link)
      tie = link.tie && follow(link.tie)
      tie&.assigned? && left?(tie)
    end

    private

    def tie_to(user) = user && Tie.new(user.id, user.key)

    # After a restore, a user who is missing has joined since the backup, and has not left.
    def left?(tie) = !@people.key?(tie.id) && (@leavers.key?(tie.id) || !@restored)

    # The id outlasts a change of provider, and the external ID outlasts a user that is deleted and created again.
    def follow(tie)
      key = key_of(tie)
      tie_to(@people[tie.id] || @by_key[key]) || Tie.new(tie.id, key)
    end

    # The event of an erased user has no external ID, so there the stored one counts.
    def key_of(tie)
      leaver = @leavers[tie.id]
      leaver && (leaver.assigned? || leaver.inactive) ? leaver.key : tie.key
    end

    # Ids are numbers as text, so a shorter one is lower.
    def lowest_by(users, field)
      users.group_by(&field).except('').transform_values { |same| same.min_by { |user| [user.id.size, user.id] } }
    end
  end
end
