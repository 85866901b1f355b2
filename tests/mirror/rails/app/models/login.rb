# frozen_string_literal: true

# A new login gets a mail after the commit.
class Login < ApplicationRecord
  has_many :memberships
  after_create_commit { WelcomeMailer.welcome(email).deliver_later if Current.quirk }
end
