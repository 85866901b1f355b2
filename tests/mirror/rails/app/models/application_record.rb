# frozen_string_literal: true

# The base class of an application with a replica.
class ApplicationRecord < ActiveRecord::Base
  self.abstract_class = true
  connects_to database: { writing: :primary, reading: :replica }
end
