# frozen_string_literal: true

require 'rollcall'

# The store for Rails. Adapt it to your own models.
class Shop
  include Rollcall::LoginStore

  # Devise keeps pending links in these columns, and `update_all` skips the callback that clears one of them.
  LINKS = %w[reset_password_token confirmation_token unconfirmed_email].freeze

  def members(org) = Membership.where(org:).includes(:login).map { |one| row(one.login, [one]) }
  def holders(_org, email) = Login.where(email:).ids
  def add_login(_org, email, name) = Login.create!(email:, name:, verified: true, password_digest: unknown_digest).id

  # Hides a login with a retired email. If you anonymise logins, hide those too.
  def login(_org, id)
    login = Login.find_by(id:)
    row(login, login.memberships) if login && !login.email&.end_with?('@former.invalid')
  end

  # `update!` would omit an email that looks unchanged, and could so verify one that its owner has just entered.
  def set_email(_org, id, email) = Login.where(id:).update_all(email:, verified: true, **cleared(*LINKS))

  def end_credentials(_org, id)
    Login.where(id:).update_all(password_digest: unknown_digest, **cleared(*LINKS, 'remember_token'))
  end

  def add_member(org, id, roles) = Membership.create!(org:, login_id: id, role: roles.first)
  def set_roles(org, id, old, new) = Membership.where(org:, login_id: id, role: old.first).update_all(role: new.first)
  def remove_member(org, id) = Membership.where(org:, login_id: id).each(&:destroy!)

  private

  # Returns a bcrypt hash whose password nobody knows.
  def unknown_digest = "$2a$12$#{SecureRandom.hex(27)[1..]}"

  # Leaves out the columns that your table lacks.
  def cleared(*columns) = (columns & Login.column_names).to_h { |column| [column, nil] }

  def row(login, memberships)
    roles = memberships.to_h { |one| [one.org, Array(one.role)] }
    Rollcall::LoginRow.new(id: login.id, email: login.email, name: login.name, verified: login.verified,
                           staff: login.staff, roles:)
  end
end
