# frozen_string_literal: true

require 'rails/generators'
require 'rails/generators/active_record'

module Rollcall
  # Implements `bin/rails generate rollcall:install`. Rails finds the generator by this file's path.
  class InstallGenerator < Rails::Generators::Base
    include ActiveRecord::Generators::Migration

    desc "Adds the migration for the tables of Rollcall's mirror."
    source_root File.expand_path('templates', __dir__)
    class_option :database, type: :string, aliases: '--db', desc: 'The database that has your memberships'

    # @return [void]
    def copy_migration
      migration_template 'create_rollcall_tables.rb', File.join(db_migrate_path, 'create_rollcall_tables.rb')
    end
  end
end
