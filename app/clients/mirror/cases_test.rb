# frozen_string_literal: true

# Runs cases.json against Rollcall.decide.
require_relative 'rollcall'

# @return [Rollcall::Facts]
def facts_from(links:, members:, people:, leavers:, **flags)
  Rollcall::Facts.new(
    links: links.to_h { |login, link| [login.to_s, Rollcall::Link.new(*link.values_at(:id, :key, :state))] },
    members: members.to_h { |login, member| [login.to_s, Rollcall::Member.new(**member)] },
    people: people.map { |person| Rollcall::Person.new(**person) },
    leavers: leavers.map { |leaver| Rollcall::Leaver.new(*leaver.values_at(:id, :email, :key, :inactive)) },
    **flags
  )
end

# @return [Hash] the plan in the format of the field "expect" in cases.json
def shorten(plan)
  steps = plan.steps.map do |step|
    { action: step.action.to_s, login: step.login, link: step.link.to_h, email: step.person&.email || '' }
  end
  plan.to_h.merge(steps:, waiting: plan.waiting.map(&:id), differing: plan.differing.transform_keys(&:to_sym))
end

cases = JSON.load_file(File.join(__dir__, 'cases.json'), symbolize_names: true)
passed = cases.count do |one|
  facts = facts_from(**one[:facts])
  plan = Rollcall.decide(facts)
  got = [shorten(plan), one[:outdated] && Rollcall.outdated(facts, plan)]
  agrees = got == one.values_at(:expect, :outdated)
  puts "#{one[:name]}: got #{JSON.generate(got)}" unless agrees
  agrees
end
puts "#{passed} of #{cases.size} cases agree"
exit passed == cases.size
