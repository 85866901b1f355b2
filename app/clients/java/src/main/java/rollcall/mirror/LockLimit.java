package rollcall.mirror;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

/**
 * Rule 17: limits a transaction's wait for locks, so that one locked row does not hold up the job's
 * next customers. Closing restores the connection's own limit, which a pool would not do.
 */
interface LockLimit extends AutoCloseable {
  Duration PATIENCE = Duration.ofSeconds(5);

  @Override
  void close() throws SQLException;

  static LockLimit set(Connection db, Duration limit) throws SQLException {
    return switch (Dialect.of(db)) {
      case POSTGRESQL -> inPostgreSql(db, limit);
      case MYSQL -> inMySql(db, limit);
    };
  }

  /** Returns true if the failure or one of its causes is a lock timeout. */
  static boolean wasReached(Throwable failure) {
    // Causes can form a cycle.
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable one = failure; one != null && seen.add(one); one = one.getCause()) {
      if (isTimeout(one) || quotesTimeout(one.toString())) {
        return true;
      }
    }
    return false;
  }

  private static boolean isTimeout(Throwable failure) {
    return failure instanceof SQLException sql
        && ("55P03".equals(sql.getSQLState()) || sql.getErrorCode() == 1205);
  }

  private static boolean quotesTimeout(String text) {
    return text.contains("due to lock timeout") || text.contains("Lock wait timeout exceeded");
  }

  /** PostgreSQL takes 0 for no limit. Its setting ends with the transaction. */
  private static LockLimit inPostgreSql(Connection db, Duration limit) throws SQLException {
    String value = Math.max(limit.toMillis(), 1) + "ms";
    String sql =
        "SELECT set_config('lock_timeout', ?, true) WHERE"
            + " current_setting('lock_timeout')::interval NOT BETWEEN '1ms' AND ?::interval";
    Sql.query(db, sql, row -> true, value, value);
    return () -> {};
  }

  /**
   * MySQL has one limit for rows and one for tables. Only MariaDB accepts 0, and either driver can
   * reach either server, so the server is asked.
   */
  private static LockLimit inMySql(Connection db, Duration limit) throws SQLException {
    record Limits(long rows, long tables, long lowest) {}
    String sql =
        "SELECT @@innodb_lock_wait_timeout, @@lock_wait_timeout,"
            + " VERSION() NOT LIKE '%MariaDB%'";
    Limits own =
        Sql.query(db, sql, row -> new Limits(row.getLong(1), row.getLong(2), row.getLong(3)))
            .get(0);
    long seconds = Math.max(limit.toSeconds(), own.lowest());
    setInMySql(db, Math.min(seconds, own.rows()), Math.min(seconds, own.tables()));
    return () -> {
      try {
        setInMySql(db, own.rows(), own.tables());
      } catch (SQLException failure) {
        db.abort(Runnable::run); // The pool must not lend this connection again.
        throw failure;
      }
    };
  }

  private static void setInMySql(Connection db, long rows, long tables) throws SQLException {
    Sql.update(
        db, "SET SESSION innodb_lock_wait_timeout = " + rows + ", lock_wait_timeout = " + tables);
  }
}
