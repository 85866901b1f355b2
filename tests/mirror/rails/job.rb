# frozen_string_literal: true

# Serves the calls of tests/mirror/job.py in the executor, as a worker does, and so with the query cache.
require_relative 'config/environment'

# The call `ruby` returns the value of `code`.
def self.perform(quirk: nil, role: 'writing', code: nil, **call)
  ENV.update('ROLLCALL_URL' => call[:url], 'ROLLCALL_TOKEN' => call[:token])
  Rails.application.executor.wrap do
    Current.quirk = quirk
    ActiveRecord::Base.connected_to(role: role.to_sym) { code ? instance_eval(code) : super(**call) }
  end
end

Rails.application.eager_load!
require_relative '../tests/mirror/jobs/serve'
