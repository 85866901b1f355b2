# frozen_string_literal: true

class Domain < ApplicationRecord
end
