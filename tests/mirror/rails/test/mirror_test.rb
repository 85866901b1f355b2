# frozen_string_literal: true

require 'test_helper'

# Runs in Rails' transaction. In the directory ORG, Ann is assigned and Bob is not.
class MirrorTest < ActiveSupport::TestCase
  ORG = ENV.fetch('ORG')

  test 'a customer connects, goes live and disconnects' do
    assert_predicate ApplicationRecord.connection, :transaction_open?
    Login.create!(email: "bob@#{ORG}.example", verified: true).memberships.create!(org: ORG)
    mirror = RollcallJob.mirror
    2.times { mirror.connect(ORG, provider: 'entra') }
    assert_equal 'rehearsal', mirror.catch_up(ORG).state
    go_live

    Current.quirk = 'seat_limit'
    assert_equal 1, mirror.catch_up(ORG).pending.size
    assert_empty ActionMailer::Base.deliveries
    Current.quirk = 'nested'
    assert_empty mirror.catch_up(ORG).pending
    assert_equal ["ann@#{ORG}.example"], Shop.new.members(ORG).map(&:email)
    assert_equal ["ann@#{ORG}.example"], ActionMailer::Base.deliveries.flat_map(&:to)

    mirror.disconnect(ORG)
    assert_equal 'off', mirror.catch_up(ORG).state
  end

  def go_live
    url = URI(ENV.fetch('ROLLCALL_URL'))
    Net::HTTP.start(url.host, url.port) do |http|
      http.patch("/directories/#{ORG}", '{"live":true}', 'Content-Type' => 'application/json').value
    end
  end
end
