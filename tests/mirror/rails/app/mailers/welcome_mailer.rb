# frozen_string_literal: true

# Greets a new login.
class WelcomeMailer < ApplicationMailer
  def welcome(to) = mail(to:, subject: 'Welcome', body: 'Welcome to the shop.')
end
