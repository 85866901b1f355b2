package rollcall.mirror;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** A store in plain JDBC, for the tables of tests/mirror/shop.py. */
final class ShopStore implements LoginStore {
  @Override
  public List<LoginRow> members(Scope scope) throws SQLException {
    return read(scope, "org = ?", scope.org());
  }

  @Override
  public Optional<LoginRow> login(Scope scope, String id) throws SQLException {
    return read(scope, "logins.id = ?", Long.valueOf(id)).stream()
        .reduce(ShopStore::merge)
        .filter(login -> !String.valueOf(login.email()).endsWith("@former.invalid"));
  }

  @Override
  public List<String> holders(Scope scope, String email) throws SQLException {
    return Sql.query(
        scope.connection(),
        "SELECT id FROM logins WHERE email = ?",
        row -> row.getString(1),
        email);
  }

  @Override
  public String addLogin(Scope scope, String email, String name) throws SQLException {
    String sql = "INSERT INTO logins (email, name, verified) VALUES (?, ?, true)";
    Sql.update(scope.connection(), sql, email, name);
    return holders(scope, email).get(0);
  }

  @Override
  public void setEmail(Scope scope, String id, String email) throws SQLException {
    String sql = "UPDATE logins SET email = ?, verified = true WHERE id = ?";
    Sql.update(scope.connection(), sql, email, Long.valueOf(id));
  }

  @Override
  public void endCredentials(Scope scope, String id) throws SQLException {
    String sql = "UPDATE logins SET password_digest = ? WHERE id = ?";
    Sql.update(scope.connection(), sql, UUID.randomUUID().toString(), Long.valueOf(id));
  }

  @Override
  public void addMember(Scope scope, String id, List<String> roles) throws SQLException {
    String sql = "INSERT INTO memberships (org, login_id, role) VALUES (?, ?, ?)";
    Sql.update(scope.connection(), sql, scope.org(), Long.valueOf(id), roles.get(0));
  }

  @Override
  public void setRoles(Scope scope, String id, List<String> oldRoles, List<String> newRoles)
      throws SQLException {
    String sql =
        "UPDATE memberships SET role = ? WHERE org = ? AND login_id = ? AND COALESCE(role, '') = ?";
    Sql.update(
        scope.connection(), sql, newRoles.get(0), scope.org(), Long.valueOf(id), oldRoles.get(0));
  }

  @Override
  public void removeMember(Scope scope, String id) throws SQLException {
    String sql = "DELETE FROM memberships WHERE org = ? AND login_id = ?";
    Sql.update(scope.connection(), sql, scope.org(), Long.valueOf(id));
  }

  /** Returns a row for each of a login's memberships. */
  private static List<LoginRow> read(Scope scope, String condition, Object value)
      throws SQLException {
    String sql =
        "SELECT logins.id, email, name, verified, staff, org, role FROM logins"
            + " LEFT JOIN memberships ON login_id = logins.id WHERE ";
    return Sql.query(scope.connection(), sql + condition, ShopStore::toLogin, value);
  }

  private static LoginRow toLogin(ResultSet row) throws SQLException {
    String org = row.getString("org");
    return new LoginRow(
        row.getString("id"),
        row.getString("email"),
        row.getString("name"),
        row.getBoolean("verified"),
        row.getBoolean("staff"),
        org == null ? Map.of() : Map.of(org, List.of(Objects.toString(row.getString("role"), ""))));
  }

  private static LoginRow merge(LoginRow one, LoginRow other) {
    var roles = new HashMap<>(one.roles());
    roles.putAll(other.roles());
    return new LoginRow(one.id(), one.email(), one.name(), one.verified(), one.staff(), roles);
  }
}
