# frozen_string_literal: true

module Rollcall
  # Rule 19: marks the renames that `changed` has skipped, and repeats them.
  class Renames
    # @yieldreturn [Facts] with the verified domains, which are fetched on first use
    def initialize(rules, org, &facts)
      @rules = rules
      @org = org
      @facts = facts
    end

    # Yields a step for each skipped rename, and deletes it from `differing` if the block has committed it. The order
    # is random, so that declined renames cannot always use up the budget before the same member.
    def repeat(differing)
      return if differing.empty?

      people = facts.people.to_h { |person| [[person.id, person.key], person] }
      differing.keys.shuffle.each do |login|
        step = step_for(login, people)
        differing.delete(login) if step && yield(step)
      end
    end

    # Returns the link to save once the step's callback has run. The plan cannot know whether a rename succeeds. A
    # mark that outlasted a successful one would undo an email that the member then changes by hand.
    def link_after(step)
      return step.link unless may_rename?(step)

      person = step.person
      email = @rules.email_of(@org, step.login)
      skipped = !email.empty? && !person.addresses.include?(email)
      person.link(person.version + (DOUBT * facts.doubts(email, person)) + (skipped ? CONTESTED : ''))
    end

    private

    def facts = @facts.call

    def step_for(login, people)
      link = facts.link_of(login)
      person = people[[link.id, link.key]]
      return unless person && link.contested? && facts.doubts(facts.members[login].email, person).zero?

      Step.new(:rename, login, link, person)
    end

    def may_rename?(step)
      %i[change rename].include?(step.action) && (step.link.contested? || !facts.members.key?(step.login))
    end
  end
  private_constant :Renames
end
