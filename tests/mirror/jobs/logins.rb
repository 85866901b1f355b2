# frozen_string_literal: true

# Serves the calls of ../logins_cases.py with the store that ../relayed_store.py describes.
require 'rollcall_check'
require_relative 'database'

def relay(name, *arguments)
  puts JSON.generate(callback: name, arguments:)
  case JSON.parse($stdin.readline).transform_keys(&:to_sym)
  in { query: } then relay('rows', *run_query(query))
  in { error: } then raise error
  in { result: } then result
  end
end

def run_query(query)
  connection = ActiveRecord::Base.connection
  return connection.select_rows(query) if query.start_with?('SELECT')

  connection.execute(query)
  []
end

def row_from(fields) = fields && Rollcall::LoginRow.new(**fields.transform_keys(&:to_sym))

def store_without(names)
  methods = %w[holders add_login set_email end_credentials add_member set_roles remove_member set_name]
  bodies = methods.to_h { |name| [name, ->(*arguments) { relay(name, *arguments) }] }.merge(
    'members' => ->(org) { relay('members', org).map { |fields| row_from(fields) } },
    'login' => ->(org, id) { row_from(relay('login', org, id)) },
    'has_seat' => ->(org) { relay('has_seat', org) },
    'synced' => ->(org, id, person) { relay('synced', org, id, person&.email) }
  )
  store = Object.new
  bodies.except(*names).each { |name, body| store.define_singleton_method(name.sub('has_seat', 'seat?'), &body) }
  store
end

def mirror_for(request)
  logger = Logger.new(IO::NULL)
  logger.define_singleton_method(:error) { |message| relay('report', message) }
  logger.singleton_class.alias_method(:warn, :error)
  options = request.slice(:url, :token, :timeout, :budget, :roles, :guest, :public_members, :domains)
  options[:app] = Object.new if request[:callbacks]
  Rollcall::LoginsMirror.new(logins: store_without(request[:without].to_a), logger:, **options)
end

def plain(status) = status.to_h.merge(waiting: status.waiting.map(&:to_h), pending: status.pending.map(&:to_h))

def accept(mirror, org, email:, expires:, **flags)
  mirror.accept(org, email, expires: Time.iso8601(expires), **flags).to_h
end

def check(mirror, has_access: false, **options)
  options[:has_access] = ->(org, id) { relay('has_access', org, id) } if has_access
  Rollcall.check_logins(mirror, customers: %w[maple oak], sign_up: ->(email) { relay('sign_up', email) },
                                signs_in: ->(id) { relay('signs_in', id) }, **options)
end

def perform(request)
  mirror = mirror_for(request)
  org = request[:org]
  case request[:call]
  when 'connect' then mirror.connect(org, **request.slice(:provider, :settings, :imported))
  when 'disconnect' then mirror.disconnect(org)
  when 'catch_up' then plain(mirror.catch_up(org))
  when 'accept' then accept(mirror, org, **request[:invitation])
  when 'check' then check(mirror, **request[:check])
  end
end

$stdout.sync = true
$stdin.each_line do |line|
  puts JSON.generate(result: perform(JSON.parse(line, symbolize_names: true)))
rescue StandardError => e
  puts JSON.generate(error: e.message, refused: e.is_a?(Rollcall::ConnectRefused))
end
