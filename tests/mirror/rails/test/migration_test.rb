# frozen_string_literal: true

require 'test_helper'
require Rails.root.glob('db/migrate/*_create_rollcall_tables.rb').first

# Each test begins with the tables of db/schema.rb.
class MigrationTest < ActiveSupport::TestCase
  # This is the SQL of the guide of 0.10.0.
  RELEASED = <<~SQL
    CREATE TABLE rollcall_directories (customer varchar(63) PRIMARY KEY, directory text NOT NULL,
        revision bigint NOT NULL DEFAULT 0);
    CREATE TABLE rollcall_links (id serial PRIMARY KEY, customer varchar(63) NOT NULL, login varchar(255) NOT NULL,
        user_id text NOT NULL, user_key text NOT NULL, state text NOT NULL, UNIQUE (customer, login))
  SQL

  self.use_transactional_tests = false
  ActiveRecord::Migration.verbose = false
  teardown { load Rails.root.join('db/schema.rb') }

  test 'the constraints survive schema.rb' do
    assert_constraints
  end

  test 'released tables keep their rows, and then survive schema.rb' do
    CreateRollcallTables.migrate(:down)
    RELEASED.split(';').each { |statement| db.execute(statement) }
    add_customer
    add_link('7')
    %i[up down up].each { |direction| CreateRollcallTables.migrate(direction) }
    assert_equal [['maple', 'then', 0]], db.select_rows('SELECT * FROM rollcall_directories')
    assert_equal [%w[maple 7 u1 Key out]],
                 db.select_rows('SELECT customer, login, user_id, user_key, state FROM rollcall_links')
    dump_and_load
    assert_constraints
  end

  test 'a prefix of table names is ignored' do
    ActiveRecord::Base.table_name_prefix = 'shop_'
    %i[down up].each { |direction| CreateRollcallTables.migrate(direction) }
    assert_constraints
  ensure
    ActiveRecord::Base.table_name_prefix = ''
  end

  def db = ApplicationRecord.connection
  def add_customer = db.execute("INSERT INTO rollcall_directories (customer, directory) VALUES ('maple', 'then')")

  def add_link(login)
    db.execute('INSERT INTO rollcall_links (customer, login, user_id, user_key, state) ' \
               "VALUES ('maple', '#{login}', 'u1', 'Key', 'out')")
  end

  def dump_and_load
    schema = ActiveRecord::SchemaDumper.dump(db, StringIO.new).string
    %i[rollcall_links rollcall_directories].each { |table| db.drop_table(table) }
    instance_eval(schema)
  end

  def assert_constraints
    add_customer
    assert_raises(ActiveRecord::RecordNotUnique) { add_customer }
    ['rene', 'Rene', 'rené', 'rene ', '🙂', '🙃'].each { |login| add_link(login) }
    assert_raises(ActiveRecord::RecordNotUnique) { add_link('rene') }
    assert_equal ['rene'], db.select_values("SELECT login FROM rollcall_links WHERE login = 'rene'")
  end
end
