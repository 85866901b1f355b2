package rollcall.mirror;

import java.sql.Connection;
import java.time.Duration;

/**
 * The application's database. Reads get a transaction too, because an ORM may send other reads to a
 * replica that lags behind. A failure becomes a {@link RollcallException} that names the task.
 */
record Database(Transactions transactions, Duration timeout) {
  @FunctionalInterface
  interface Work<T> {
    T run(Connection db) throws Exception;
  }

  /** Rolls a transaction back on purpose. It is no failure, and reaches the caller unchanged. */
  static class Rollback extends RuntimeException {
    private static final long serialVersionUID = 1;

    Rollback() {
      super(null, null, false, false);
    }
  }

  /** Runs a transaction that waits for locks as long as the timeout and the connection allow. */
  <T> T unlimited(String task, Work<T> work) {
    return run(task, (db, flush) -> work.run(db));
  }

  <T> T limited(String task, Work<T> work) {
    return limited(task, LockLimit.PATIENCE, work);
  }

  /** Rule 17: runs a transaction that waits for a lock no longer than the patience. */
  <T> T limited(String task, Duration patience, Work<T> work) {
    return run(
        task,
        (db, flush) -> {
          try (var _ = LockLimit.set(db, patience)) {
            T result = work.run(db);
            // An ORM would otherwise write at the commit, after MySQL's limit has ended.
            flush.run();
            return result;
          }
        });
  }

  /** Reads the database's clock, which all hosts of the application share. */
  long nowMs() {
    return unlimited(
        "read the database's clock", db -> Sql.number(db, Dialect.of(db).clockQuery()));
  }

  private <T> T run(String task, Transactions.Work<T> work) {
    try {
      return transactions.run(timeout, work);
    } catch (Rollback | OutOfMemoryError unchanged) {
      throw unchanged;
    } catch (Exception | Error failure) {
      // A store's Error, such as a recursive hashCode, must not stop other removals.
      throw RollcallException.during(task, failure);
    }
  }
}
