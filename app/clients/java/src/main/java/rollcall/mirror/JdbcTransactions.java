package rollcall.mirror;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Runs each transaction on a connection that it borrows from the data source. */
record JdbcTransactions(DataSource source) implements Transactions {
  @Override
  public <T> T run(Work<T> work) throws Exception {
    Connection connection = source.getConnection();
    boolean autoCommit = false;
    boolean isCommitted = false;
    try {
      autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(false);
      T result = work.run(connection, () -> {});
      connection.commit();
      isCommitted = true;
      return result;
    } finally {
      release(connection, isCommitted, autoCommit);
    }
  }

  /**
   * A failure here is only logged, because it must hide neither a commit nor the work's own error.
   */
  private static void release(Connection connection, boolean isCommitted, boolean autoCommit) {
    try (connection) {
      if (!isCommitted) {
        connection.rollback();
      }
      connection.setAutoCommit(autoCommit);
    } catch (SQLException failure) {
      Log.error("release a connection", failure);
    }
  }
}
