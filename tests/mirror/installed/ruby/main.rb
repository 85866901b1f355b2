# frozen_string_literal: true

# Runs the installed gem once, for packages_test.py.
Bundler.require
require_relative 'shop'

ActiveRecord::Base.establish_connection(adapter: 'postgresql', database: 'postgres')

class Login < ActiveRecord::Base
end

class Membership < ActiveRecord::Base
  belongs_to :login
end

mirror = Rollcall::Mirror.new(url: ENV.fetch('ROLLCALL_URL'), token: ENV.fetch('ROLLCALL_TOKEN'),
                              app: Shop.new, domains: true)
mirror.catch_up(ENV.fetch('ORG'))
