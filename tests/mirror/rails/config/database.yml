# tests/mirror/shop.py sets the variables. The replica is empty, so that any read from it fails.
<% { development: '', test: '_test' }.each do |environment, suffix| %>
<%= environment %>:
  primary:
<% if ENV['MIRROR_DATABASE'] == 'sqlite' %>
    adapter: sqlite3
    database: <%= ENV['SQLITE_FILE'] + suffix %>
    timeout: 300000
<% elsif ENV['MIRROR_DATABASE'] == 'postgresql' %>
    adapter: postgresql
    database: postgres<%= suffix %>
    template: template0
<% else %>
    adapter: mysql2
    socket: <%= ENV['MARIADB_SOCKET'] %>
    database: shop<%= suffix %>
    encoding: utf8mb4
<% end %>
  replica:
    adapter: sqlite3
    database: ':memory:'
    replica: true
<% end %>
