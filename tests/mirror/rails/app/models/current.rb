# frozen_string_literal: true

# `quirk` names how the models behave during one call of a test.
class Current < ActiveSupport::CurrentAttributes
  attribute :quirk
end
