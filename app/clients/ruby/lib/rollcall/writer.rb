# frozen_string_literal: true

module Rollcall
  # Carries out a run's steps, each in one transaction, and notes in the status who is declined.
  class Writer
    class Declined < StandardError; end
    class Retired < StandardError; end

    # @yieldreturn [Facts] with the verified domains, which are fetched on first use
    def initialize(org, facts, status, store:, rules:, logger:, &with_domains)
      @org = org
      @facts = facts
      @status = status
      @store = store
      @rules = rules
      @logger = logger
      @with_domains = with_domains
      @renames = Renames.new(rules, org, &with_domains)
    end

    # @return [Renames]
    attr_reader :renames

    # Rule 10: runs a step, and only logs a failure, so that the other steps still run.
    # @return [Boolean] false if the step is left to the next run
    def attempt(step)
      return false if @status.overtaken? || (@facts.joining?(step) && @with_domains.call.domains_unknown)

      commit(step)
    rescue Store::Overtaken
      @status.overtaken = true
      false
    rescue StandardError => e
      @logger.error("Rollcall: #{@org}: #{step.describe}: #{e.full_message(highlight: false)}")
      e.is_a?(Store::HookFailed)
    end

    private

    def owns = ->(email) { @with_domains.call.owns?(email) }

    def commit(step)
      @store.commit { [step.creation? ? create(step.person) : update(step), @renames.link_after(step)] }
      true
    rescue Retired
      replace_login(step)
    rescue Declined
      @status.waiting << step.person unless step.action == :rename
      true
    end

    # Rule 8: adds a new member. It rejects the login of a current or former member of this customer, because that
    # login belongs to another person.
    # @return [String] the login
    def create(person)
      login = (@rules.create(@org, person, owns) || '').to_s
      raise Declined if login.empty? || @store.links.key?(login) || @facts.members.key?(login)

      @rules.changed(@org, login, person, owns)
      login
    end

    # @return [String] the login
    def update(step)
      raise Retired if @facts.joining?(step) && @rules.retired?(@org, step.login)

      case step.action
      when :change, :remove then @rules.changed(@org, step.login, step.person, owns)
      when :rename then @rules.repeat_rename(@org, step.login, step.person, owns)
      end
      step.login
    end

    # Rule 7: the application has deleted or anonymised a returning person's login, or has replaced its email. So the
    # person starts again, as a new one does.
    def replace_login(step)
      return false unless attempt(Step.new(:link, step.login, EMPTY_LINK))
      return true unless @facts.live && step.person.assigned?

      attempt(Step.new(:create, '', step.person.link, step.person))
    end
  end
  private_constant :Writer
end
