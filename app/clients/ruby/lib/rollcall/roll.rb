# frozen_string_literal: true

module Rollcall
  # Rule 16: lists the people whose access is not what the provider wants. It has ids, and no names.
  class Roll
    # The most people that Rollcall accepts in a report.
    MAX_PEOPLE = 100
    STILL_MEMBER = 'still_member'

    # @return [Array<Hash>] each with a `user` and a `reason`
    attr_reader :people
    # @return [Hash{Symbol => Integer}] counts everybody by reason, also those whom `people` omits
    attr_reader :totals

    class << self
      def stored_in(report)
        return new([], {}) unless report in { people: Array => people, totals: Hash => totals }

        new(people.grep(Hash).map { |one| one.slice(:user, :reason) }, totals)
      end

      # Lists the waiting people, and then the pending ones.
      def outsiders_of(status)
        waiting = status.waiting.to_h { |person| [person.id, person.reason] }
        pending = status.pending.to_h { |person| [person.id, 'pending'] }.except(*waiting.keys)
        people = entries_of(waiting) + entries_of(pending)
        new(people, people.map { |one| one[:reason].to_sym }.tally)
      end

      # Lists the leavers who still have these logins. A login counts as the deactivated user of its link, or else as
      # the only one who has its email. Any other login is only counted.
      def still_members(facts, logins)
        users = candidates(facts, facts.leavers.select(&:inactive), logins).select(&:one?).flatten
        new(entries_of(users.to_h { |user| [user.id, STILL_MEMBER] }), { still_member: logins.size })
      end

      private

      def candidates(facts, inactive, logins)
        by_id = inactive.group_by(&:id)
        by_email = inactive.group_by(&:email).except('')
        logins.filter_map { |login| by_id[facts.links[login]&.id] || by_email[facts.members[login]&.address] }
      end

      # Sorts by id, so that an unchanged list is recognized.
      def entries_of(reasons) = reasons.sort_by { |id, _| [id.size, id] }.map { |user, reason| { user:, reason: } }
    end

    def initialize(people, totals)
      @people = people
      @totals = totals
    end

    # Replaces the leavers. They come first, so that the limit drops other people.
    def with_leavers(leavers)
      others = people.reject { |one| one[:reason] == STILL_MEMBER }
      Roll.new((leavers.people + others).first(MAX_PEOPLE), totals.merge(leavers.totals).reject { |_, n| n.eql?(0) })
    end

    def to_h = { people:, totals: }
  end
  private_constant :Roll
end
