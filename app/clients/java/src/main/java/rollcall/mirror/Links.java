package rollcall.mirror;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The statements for the table {@code rollcall_links}. None is an upsert, which could overwrite
 * another login's link if the column ignores case.
 */
final class Links {
  private Links() {}

  /** Returns the customer's links, by login. */
  static Map<String, Link> read(Database database, String org) {
    String sql = "SELECT login, user_id, user_key, state FROM rollcall_links WHERE customer = ?";
    return database.limited("read the links", db -> Sql.query(db, sql, Links::entry, org)).stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /** Returns the empty link if the login has none. */
  static Link of(Scope scope, String login) throws SQLException {
    String sql =
        "SELECT login, user_id, user_key, state FROM rollcall_links"
            + " WHERE customer = ? AND login = ?";
    List<Map.Entry<String, Link>> found =
        Sql.query(scope.connection(), sql, Links::entry, scope.org(), login);
    return found.isEmpty() ? Link.EMPTY : found.get(0).getValue();
  }

  static void insert(Scope scope, String login, Link link) throws SQLException {
    String sql =
        "INSERT INTO rollcall_links (user_id, user_key, state, customer, login)"
            + " VALUES (?, ?, ?, ?, ?)";
    Sql.update(scope.connection(), sql, link.id(), link.key(), link.state(), scope.org(), login);
  }

  static void update(Scope scope, String login, Link link) throws SQLException {
    String sql =
        "UPDATE rollcall_links SET user_id = ?, user_key = ?, state = ?"
            + " WHERE customer = ? AND login = ?";
    Sql.update(scope.connection(), sql, link.id(), link.key(), link.state(), scope.org(), login);
  }

  /** The rows stay, so that rule 8 never gives a former member's login to a new person. */
  static int emptyAll(Scope scope) throws SQLException {
    String sql =
        "UPDATE rollcall_links SET user_id = '', user_key = '', state = '' WHERE customer = ?";
    return Sql.update(scope.connection(), sql, scope.org());
  }

  /** Returns true if the user or one of the logins has a link. */
  static boolean existFor(Scope scope, String userId, List<String> logins) throws SQLException {
    String sql =
        "SELECT COUNT(*) FROM rollcall_links WHERE customer = ? AND (user_id = ?"
            + " OR login = ?".repeat(logins.size())
            + ")";
    Object[] values = Stream.concat(Stream.of(scope.org(), userId), logins.stream()).toArray();
    return Sql.number(scope.connection(), sql, values) > 0;
  }

  private static Map.Entry<String, Link> entry(ResultSet row) throws SQLException {
    return Map.entry(
        row.getString(1), new Link(row.getString(2), row.getString(3), row.getString(4)));
  }
}
