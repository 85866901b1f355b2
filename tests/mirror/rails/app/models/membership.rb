# frozen_string_literal: true

# Has the hooks that real applications have, each behind a quirk.
class Membership < ApplicationRecord
  belongs_to :login
  validate { errors.add(:base, 'no seat is left') if Current.quirk == 'seat_limit' }
  before_destroy { throw :abort if Current.quirk&.end_with?('abort') && role == 'owner' }
  around_save :nest, if: -> { Current.quirk == 'nested' }
  around_destroy :nest, if: -> { Current.quirk == 'nested' }
  after_commit { raise 'the mail server is down' if Current.quirk == 'raising_hook' }

  # An application's store may call `destroy`, which only returns false after an abort.
  def destroy! = Current.quirk == 'silent_abort' ? destroy : super

  private

  def nest(&)
    transaction(requires_new: true, &)
    transaction(requires_new: true) do
      Login.create!(email: "undone@#{org}.example")
      raise ActiveRecord::Rollback
    end
  end
end
