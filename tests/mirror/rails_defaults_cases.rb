# frozen_string_literal: true

# The guide's store and button among what Rails 8 generates. The tests have an older Rails, so the models below have
# the generator's constraints and methods, under the guide's names.
require 'minitest/autorun'
require 'active_record'
require 'action_controller'
require 'action_view'
require 'nokogiri'
require 'shop'

ActiveRecord::Base.establish_connection(adapter: 'sqlite3', database: ':memory:')
ActiveRecord::Base.connection.create_table(:logins) do |table|
  table.string :email, :password_digest, null: false
  table.string :name
  table.boolean :verified, :staff
end
ActiveRecord::Base.connection.create_table(:sessions) { |table| table.references :user, null: false }
ActiveModel::SecurePassword.min_cost = true

class Login < ActiveRecord::Base
  has_secure_password
  has_many :sessions, foreign_key: :user_id
end

class Session < ActiveRecord::Base; end

class RailsDefaultsTest < Minitest::Test
  def test_a_new_login_satisfies_the_model_and_has_no_known_password
    login = Login.find(Shop.new.add_login('maple', 'ann@maple.example', 'Ann'))
    refute login.authenticate('')
  end

  def test_ended_credentials_include_only_that_logins_stored_sessions
    bob, cem = %w[bob cem].map { |name| Login.create!(email: "#{name}@maple.example", password: 'a long secret') }
    [bob, cem].each { |login| login.sessions.create! }
    Shop.new.end_credentials('maple', bob.id)
    refute bob.reload.authenticate('a long secret')
    assert_equal [cem.id], Session.pluck(:user_id)
  end

  # Turbo leaves a form with this attribute to the browser.
  def test_the_button_posts_without_turbo
    form = Nokogiri::HTML(ActionController::Base.render(inline: File.read('button.erb'))).at_css('form')
    assert_equal %w[post /provisioning false], (%w[method action data-turbo].map { |name| form[name] })
  end
end
