package rollcall.mirror;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;

/**
 * Limits a connection's wait for each answer of the database, for an implementation of {@link
 * Transactions}. After a failover, a driver would otherwise wait for ever, and so would the job.
 */
public final class NetworkLimit implements AutoCloseable {
  private static final Duration LONGEST = Duration.ofMillis(Integer.MAX_VALUE);

  private final Connection connection;

  /** The connection's own limit, in which 0 means none. */
  private int ownMs;

  private boolean isChanged;

  private NetworkLimit(Connection connection) {
    this.connection = connection;
  }

  /** Sets the limit, unless the connection has a shorter one, or its driver supports none. */
  public static NetworkLimit set(Connection connection, Duration timeout) throws SQLException {
    int ms = timeout.compareTo(LONGEST) < 0 ? (int) timeout.toMillis() : Integer.MAX_VALUE;
    var limit = new NetworkLimit(connection);
    try {
      limit.lowerTo(Math.max(ms, 1));
    } catch (SQLFeatureNotSupportedException unsupported) {
      // JDBC permits such a driver, and failing here would keep every leaver in.
    }
    return limit;
  }

  /**
   * Restores the connection's own limit, which not every pool would do. A failure is only logged,
   * because it must hide neither a commit nor the work's own error.
   */
  @Override
  public void close() {
    try {
      if (isChanged && !connection.isClosed()) {
        connection.setNetworkTimeout(Runnable::run, ownMs);
      }
    } catch (SQLException failure) {
      Log.error("restore a connection's network timeout", failure);
    }
  }

  private void lowerTo(int ms) throws SQLException {
    ownMs = connection.getNetworkTimeout();
    if (ownMs == 0 || ownMs > ms) {
      connection.setNetworkTimeout(Runnable::run, ms);
      isChanged = true;
    }
  }
}
