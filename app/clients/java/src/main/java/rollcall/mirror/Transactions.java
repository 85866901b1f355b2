package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * Runs the transactions in which the mirror's tables and the application's tables change together.
 * Use {@link #jdbc} or {@code SpringTransactions}, or implement this interface for another
 * framework.
 */
public interface Transactions {
  /**
   * The body of a transaction.
   *
   * @param <T> the type of its result
   */
  @FunctionalInterface
  interface Work<T> {
    /**
     * Does the work on the transaction's connection. {@code flush} must send the writes that an ORM
     * has held back.
     */
    T run(Connection connection, Runnable flush) throws Exception;
  }

  /**
   * Runs the work in a new transaction on the primary database, and returns if and only if that has
   * committed. If the work throws, this method rolls back and throws the same exception.
   */
  <T> T run(Work<T> work) throws Exception;

  /**
   * Runs the work in the same way, but waits for each answer of the database no longer than the
   * timeout. The mirror calls this method. Its default limits only the work, so override it to keep
   * a {@link NetworkLimit} until the commit or rollback has ended.
   */
  default <T> T run(Duration timeout, Work<T> work) throws Exception {
    return run((connection, flush) -> {
      try (var _ = NetworkLimit.set(connection, timeout)) {
        return work.run(connection, flush);
      }
    });
  }

  /** Returns true if the calling thread is known to be in a transaction of the application. */
  default boolean isActive() {
    return false;
  }

  /**
   * Returns transactions for a store that uses only {@link Scope#connection}. JPA and Spring's
   * templates do not join them. The data source should be a pool.
   */
  static Transactions jdbc(DataSource source) {
    return new JdbcTransactions(requireNonNull(source, "source"));
  }
}
