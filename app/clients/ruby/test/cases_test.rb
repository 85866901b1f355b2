# frozen_string_literal: true

require 'minitest/autorun'
require_relative '../lib/rollcall'

# Runs cases.json, which the mirrors in all languages share, against Rollcall.decide.
class CasesTest < Minitest::Test
  JSON.load_file(File.join(__dir__, '../../mirror/cases.json'), symbolize_names: true).each do |one|
    define_method("test_#{one[:name]}") do
      facts = facts_from(**one[:facts])
      plan = Rollcall.decide(facts)

      assert_equal one[:expect], shorten(plan)
      assert_equal one[:outdated], Rollcall.outdated(facts, plan) if one[:outdated]
      assert_equal one[:lacking_keys], facts.leavers_lacking_keys.map(&:id) if one[:lacking_keys]
    end
  end

  private

  def facts_from(links:, members:, people:, leavers:, **flags)
    Rollcall::Facts.new(
      links: links.to_h { |login, link| [login.to_s, Rollcall::Link.new(*link.values_at(:id, :key, :state))] },
      members: members.to_h { |login, member| [login.to_s, Rollcall::Member.new(unverified_email: '', **member)] },
      people: people.map { |person| Rollcall::Person.new(**person) },
      leavers: leavers.map { |leaver| Rollcall::Leaver.new(*leaver.values_at(:id, :email, :key, :inactive)) },
      **flags
    )
  end

  # Returns the plan in the format of the field "expect".
  def shorten(plan)
    steps = plan.steps.map do |step|
      { action: step.action.to_s, login: step.login, link: step.link.to_h, email: step.person&.email || '',
        tie: step.tie&.to_h }.compact
    end
    plan.to_h.merge(steps:, waiting: plan.waiting.map(&:id), differing: plan.differing.transform_keys(&:to_sym))
  end
end
