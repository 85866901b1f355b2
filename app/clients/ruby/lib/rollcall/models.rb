# frozen_string_literal: true

module Rollcall
  class << self
    # Set `base_class` in an initializer if the memberships are not in the primary database.
    # @return [String, nil] the name of the memberships' abstract base class
    attr_accessor :base_class

    # Defines the models on first use. Rails loads gems before it runs the initializers, and would ignore the
    # initializers' settings if this gem had already loaded ActiveRecord::Base.
    def const_missing(name)
      return super unless Models::NAMES.include?(name)

      Models.define(Object.const_get((base_class || 'ActiveRecord::Base').to_s))
      const_get(name, false)
    end
  end

  # A LinkRecord is a stored Link. A DirectoryRecord's `revision` rises with each change of the customer's links.
  # While Rollcall has not acknowledged a disconnection, `revision` is the negated time of that call, in milliseconds
  # since 1970.
  module Models
    NAMES = %i[Record DirectoryRecord LinkRecord].freeze
    LOCK = Mutex.new

    def self.define(base)
      LOCK.synchronize do
        next if Rollcall.const_defined?(:Record, false)

        record = Rollcall.const_set(:Record, Class.new(base) { self.abstract_class = true })
        Rollcall.const_set(:DirectoryRecord, Class.new(record) { self.table_name = 'rollcall_directories' })
        Rollcall.const_set(:LinkRecord, Class.new(record) { self.table_name = 'rollcall_links' })
      end
    end
  end
end
