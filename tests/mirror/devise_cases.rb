# frozen_string_literal: true

# A former employee keeps links and cookies of Devise, while the store passes the login on.
require 'minitest/autorun'
require 'active_record'
require 'action_controller'
require 'action_mailer'
require 'devise'
require 'devise/orm/active_record'
require 'shop'

Devise.secret_key = 'test'
Devise.stretches = 1
Devise.token_generator = Devise::TokenGenerator.new(ActiveSupport::KeyGenerator.new('test', iterations: 1))
ActiveRecord::Base.establish_connection(adapter: 'sqlite3', database: ':memory:')
ActiveRecord::Base.connection.create_table(:logins) do |table|
  table.string :email, :name, :encrypted_password, :reset_password_token, :confirmation_token,
               :unconfirmed_email, :remember_token
  table.datetime :reset_password_sent_at, :confirmed_at, :confirmation_sent_at, :remember_created_at
  table.boolean :verified, :staff
end

class Login < ActiveRecord::Base
  devise :database_authenticatable, :recoverable, :confirmable, :rememberable

  def send_devise_notification(*) = nil
end

class DeviseTest < Minitest::Test
  def setup
    Login.delete_all
    @login = Login.create!(email: 'ann@maple.example', password: 'a long secret', confirmed_at: Time.now)
    @login.update!(email: 'ann@private.example')
    @confirmation = @login.confirmation_token
    @reset = @login.send_reset_password_instructions
  end

  def test_the_links_work_at_first
    assert resets_password?
    assert_equal 'ann@private.example', email_after_confirmation
  end

  def test_ended_credentials_include_the_links
    Shop.new.end_credentials('maple', @login.id)
    refute resets_password?
    assert_equal 'ann@maple.example', email_after_confirmation
    assert_nil @login.unconfirmed_email, 'Devise would send a new link there'
  end

  def test_a_rename_ends_the_links
    Shop.new.set_email('maple', @login.id, 'anna@maple.example')
    refute resets_password?
    assert_equal 'anna@maple.example', email_after_confirmation
  end

  def test_ended_credentials_include_the_session_and_the_cookie
    @login.remember_me!
    session = Login.serialize_into_session(@login)
    cookie = Login.serialize_into_cookie(@login)
    signed_in = -> { [Login.serialize_from_session(*session), Login.serialize_from_cookie(*cookie)] }
    assert_equal [@login, @login], signed_in.call
    Shop.new.end_credentials('maple', @login.id)
    assert_equal [nil, nil], signed_in.call
  end

  private

  def resets_password?
    Login.reset_password_by_token(reset_password_token: @reset, password: 'new', password_confirmation: 'new')
         .errors.empty?
  end

  def email_after_confirmation
    Login.confirm_by_token(@confirmation)
    @login.reload.email
  end
end
