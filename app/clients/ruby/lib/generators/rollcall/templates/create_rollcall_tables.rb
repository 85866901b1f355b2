# frozen_string_literal: true

# Creates the tables of Rollcall's mirror. Tables that already exist keep their rows.
class CreateRollcallTables < ActiveRecord::Migration[6.1]
  # Returns a REVOKE for each table or sequence that is granted to `anon` or `authenticated`. Supabase grants new tables
  # to these roles, and its public API then serves them.
  REVOCATIONS = <<~SQL
    SELECT format('REVOKE ALL ON %s FROM %s CASCADE', pg_class.oid::regclass,
        string_agg(DISTINCT grantee::regrole::text, ', ')) AS revocation
    FROM pg_class LEFT JOIN pg_attribute ON attrelid = pg_class.oid, aclexplode(relacl || attacl)
    WHERE grantee IN (to_regrole('anon'), to_regrole('authenticated')) AND grantee <> relowner
        AND pg_class.oid IN (to_regclass('rollcall_directories'), to_regclass('rollcall_links'),
            to_regclass(pg_get_serial_sequence('rollcall_links', 'id')))
    GROUP BY pg_class.oid
  SQL

  def up
    create_directories unless table_exists?(:rollcall_directories)
    create_links unless table_exists?(:rollcall_links)
    rebuild_links if unknown_id_type?
    compare_exactly if mysql?
    revoke_public_grants if postgresql?
  end

  # Drops the tables only if they are unused. Their rows record who has had each account, which prevents a new person
  # from getting a leaver's account.
  def down
    return say('The tables stay, because they have rows.') if select_value('SELECT 1 FROM rollcall_directories')

    drop_table :rollcall_links
    drop_table :rollcall_directories
  end

  private

  def create_directories
    create_table :rollcall_directories, primary_key: :customer, id: { type: :string, limit: 63 } do |t|
      t.text :directory, null: false
      # A negative revision is the negated time of a disconnection that Rollcall has not acknowledged.
      t.bigint :revision, null: false, default: 0
    end
  end

  def create_links
    create_table :rollcall_links do |t|
      t.string :customer, limit: 63, null: false
      t.string :login, limit: 255, null: false
      # A state may end in "?" and "!", which mark an email that may be outdated.
      t.text :user_id, :user_key, :state, null: false
      t.index %i[customer login], unique: true
    end
  end

  # Detects a SQLite table that was created with `id serial`, as in the guide of Rollcall 0.10.0. Rails does not
  # know that type, and would leave the table out of schema.rb.
  def unknown_id_type? = connection.columns(:rollcall_links).any? { |column| column.sql_type == 'serial' }

  def rebuild_links
    fields = 'customer, login, user_id, user_key, state'
    execute 'ALTER TABLE rollcall_links RENAME TO rollcall_old_links'
    create_links
    execute "INSERT INTO rollcall_links (#{fields}) SELECT #{fields} FROM rollcall_old_links"
    drop_table :rollcall_old_links
  end

  def mysql? = connection.respond_to?(:mariadb?)

  # Sets a binary collation, because the default would treat the logins `aB` and `Ab` as equal.
  def compare_exactly
    collation = connection.mariadb? ? 'utf8mb4_nopad_bin' : 'utf8mb4_0900_bin'
    execute "ALTER TABLE rollcall_links CONVERT TO CHARACTER SET utf8mb4 COLLATE #{collation}"
  end

  def postgresql? = connection.adapter_name.match?(/postg/i)

  # Only the owner of existing tables can revoke them. Another role's REVOKE fails or has no effect, so only a second
  # look at the grants tells the result.
  def revoke_public_grants
    connection.select_values(REVOCATIONS).each do |revocation|
      connection.transaction(requires_new: true) { connection.execute(revocation) }
    rescue ActiveRecord::StatementInvalid
      next
    end
    remaining = connection.uncached { connection.select_values(REVOCATIONS) }
    return if remaining.empty?

    warn "Rollcall's tables are granted to roles of Supabase's public API, and this migration could not revoke that. " \
         "As the tables' owner, run: #{remaining.join('; ')};"
  end

  # The mirror's tables have fixed names, whatever `table_name_prefix` the application has.
  def table_name_options = {}
end
