package rollcall.mirror;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * A row of the table {@code rollcall_directories}.
 *
 * @param org the customer's id
 * @param directory the directory's creation time, or "" if the customer is not connected
 * @param revision rises with each change of the links. While Rollcall has not acknowledged a
 *     disconnection, it is the negated time of that call, in milliseconds since 1970.
 */
record Customer(String org, String directory, long revision) {
  private static final String READ =
      "read rollcall_directories (check the connection, and that the guide's tables exist)";
  private static final String RAISE =
      "UPDATE rollcall_directories SET revision = revision + 1 WHERE customer = ?";

  static List<String> ids(Database database) {
    String sql = "SELECT customer FROM rollcall_directories ORDER BY customer";
    return database.limited(READ, db -> Sql.query(db, sql, row -> row.getString(1)));
  }

  static Customer read(Database database, String org) {
    return database.limited(READ, db -> select(db, org));
  }

  static Customer readWithoutLimit(Database database, String org) {
    return database.unlimited(READ, db -> select(db, org));
  }

  /** Stores the directory's creation time, or "" to disconnect, and empties the links. */
  static void follow(Database database, String org, String created) {
    database.unlimited(
        "store the directory",
        db -> {
          String sql =
              "INSERT INTO rollcall_directories (customer, directory) VALUES (?, ?) "
                  + Dialect.of(db).onDuplicateCustomer()
                  + " directory = ?, revision = rollcall_directories.revision + 1";
          Sql.update(db, sql, org, created, created);
          return Links.emptyAll(new Scope(org, db));
        });
  }

  static void noteDisconnection(Database database, String org, long calledMs) {
    String sql =
        "UPDATE rollcall_directories SET revision = ? WHERE customer = ? AND directory = ''";
    database.unlimited("store the disconnection", db -> Sql.update(db, sql, -calledMs, org));
  }

  static void settleDisconnection(Database database, String org, long calledMs) {
    String sql = "UPDATE rollcall_directories SET revision = ? WHERE customer = ? AND revision = ?";
    database.limited(
        "settle the disconnection", db -> Sql.update(db, sql, calledMs, org, -calledMs));
  }

  /**
   * Raises the revision, so that a second acceptance waits, and an overlapping run gives up its
   * plan.
   */
  static boolean lockIfConnected(Scope scope) throws SQLException {
    return Sql.update(scope.connection(), RAISE + " AND directory <> ''", scope.org()) > 0;
  }

  /**
   * Rule 13: raises the revision. Returns false if another job has written meanwhile, because this
   * run's plan is then outdated and could readmit a leaver.
   */
  boolean lockIfUnchanged(Connection db) throws SQLException {
    return Sql.update(db, RAISE + " AND revision = ?", org, revision) > 0;
  }

  Customer withNextRevision() {
    return new Customer(org, directory, revision + 1);
  }

  boolean isConnected() {
    return !directory.isEmpty();
  }

  private static Customer select(Connection db, String org) throws SQLException {
    String sql = "SELECT directory, revision FROM rollcall_directories WHERE customer = ?";
    List<Customer> found =
        Sql.query(db, sql, row -> new Customer(org, row.getString(1), row.getLong(2)), org);
    return found.isEmpty() ? new Customer(org, "", 0) : found.get(0);
  }
}
