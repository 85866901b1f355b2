# frozen_string_literal: true

# Serves the calls of ../job.py with the gem and the guide's store.
require 'shop'
require_relative 'database'

class Login < ActiveRecord::Base
  has_many :memberships
end

class Membership < ActiveRecord::Base
  belongs_to :login
end

require_relative 'serve'
