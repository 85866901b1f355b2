package rollcall.mirror;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Runs each transaction on a connection that it borrows from the data source. */
record JdbcTransactions(DataSource source) implements Transactions {
  @Override
  public <T> T run(Work<T> work) throws Exception {
    return inTransaction(null, work);
  }

  @Override
  public <T> T run(Duration timeout, Work<T> work) throws Exception {
    return inTransaction(timeout, work);
  }

  private <T> T inTransaction(@Nullable Duration timeout, Work<T> work) throws Exception {
    Connection connection = source.getConnection();
    NetworkLimit limit = null;
    boolean autoCommit = false;
    boolean isCommitted = false;
    try {
      if (timeout != null) {
        limit = NetworkLimit.set(connection, timeout);
      }
      autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(false);
      T result = work.run(connection, () -> {});
      connection.commit();
      isCommitted = true;
      return result;
    } finally {
      release(connection, limit, isCommitted, autoCommit);
    }
  }

  /**
   * A failure here is only logged, because it must hide neither a commit nor the work's own error.
   */
  private static void release(
      Connection connection,
      @Nullable NetworkLimit limit,
      boolean isCommitted,
      boolean autoCommit) {
    try (connection;
        limit) {
      if (!isCommitted) {
        connection.rollback();
      }
      connection.setAutoCommit(autoCommit);
    } catch (SQLException failure) {
      Log.error("release a connection", failure);
    }
  }
}
