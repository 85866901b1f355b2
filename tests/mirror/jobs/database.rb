# frozen_string_literal: true

# Connects to the database that MIRROR_DATABASE names. See ../shop.py.
require 'active_record'

case ENV.fetch('MIRROR_DATABASE')
when 'postgresql'
  ActiveRecord::Base.establish_connection(adapter: 'postgresql', database: 'postgres')
when 'sqlite'
  ActiveRecord::Base.establish_connection(adapter: 'sqlite3', database: ENV.fetch('SQLITE_FILE'), timeout: 300_000)
else
  ActiveRecord::Base.establish_connection(adapter: 'mysql2', socket: ENV.fetch('MARIADB_SOCKET'), username: 'root',
                                          database: 'shop', encoding: 'utf8mb4')
end
