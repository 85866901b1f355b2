# frozen_string_literal: true

# Runs the installed gem once, for packages_test.py.
Bundler.require
require 'rollcall_check'
require_relative 'shop'

ActiveRecord::Base.establish_connection(adapter: 'postgresql', database: 'postgres')

class Login < ActiveRecord::Base
  has_many :memberships
end

class Membership < ActiveRecord::Base
  belongs_to :login
end

mirror = Rollcall::LoginsMirror.new(url: ENV.fetch('ROLLCALL_URL'), token: ENV.fetch('ROLLCALL_TOKEN'),
                                    logins: Shop.new, roles: %w[admin member])
mirror.catch_up(ENV.fetch('ORG'))
