# frozen_string_literal: true

# A new login gets a mail after the commit.
class Login < ApplicationRecord
  has_many :memberships
  before_validation { self.email = email&.downcase(:ascii) }
  after_create_commit { WelcomeMailer.welcome(email).deliver_later if Current.quirk }

  # These two methods stand in for `has_secure_password`, which needs the gem bcrypt.
  def password=(password)
    self.password_digest = Digest::SHA256.hexdigest(password)
  end

  def authenticate(password) = password_digest == Digest::SHA256.hexdigest(password) && self
end
