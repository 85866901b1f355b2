# frozen_string_literal: true

# Rails ignores this setting if a gem has already loaded ActiveRecord::Base.
Rails.application.config.active_record.cache_timestamp_format = :number

ActiveSupport.on_load(:action_mailer) { self.delivery_method = :test }
ActiveSupport.on_load(:active_job) { self.queue_adapter = :inline }
Rails.cache = ActiveSupport::Cache::MemoryStore.new
