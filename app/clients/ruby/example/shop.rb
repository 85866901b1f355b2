# frozen_string_literal: true

require 'rollcall_logins'

# The store for Rails. Adapt it to your own models.
class Shop
  include Rollcall::LoginStore

  def members(org) = Membership.where(org:).includes(:login).map { |one| row(one.login, [one]) }
  def login(_org, id) = Login.find_by(id:)&.then { |login| row(login, login.memberships) }
  def holders(_org, email) = Login.where(email:).ids
  def add_login(_org, email, name) = Login.create!(email:, name:, verified: true).id

  # `update!` would omit an email that looks unchanged, and could so verify one that its owner has just entered.
  def set_email(_org, id, email) = Login.where(id:).update_all(email:, verified: true)

  # Stores a bcrypt hash whose password nobody knows.
  def end_credentials(_org, id) = Login.where(id:).update_all(password_digest: "$2a$12$#{SecureRandom.hex(27)[1..]}")

  def add_member(org, id, roles) = Membership.create!(org:, login_id: id, role: roles.first)
  def set_roles(org, id, old, new) = Membership.where(org:, login_id: id, role: old.first).update_all(role: new.first)
  def remove_member(org, id) = Membership.where(org:, login_id: id).each(&:destroy!)

  private

  def row(login, memberships)
    roles = memberships.to_h { |one| [one.org, Array(one.role)] }
    Rollcall::LoginRow.new(id: login.id, email: login.email, name: login.name, verified: login.verified,
                           staff: login.staff, roles:)
  end
end
