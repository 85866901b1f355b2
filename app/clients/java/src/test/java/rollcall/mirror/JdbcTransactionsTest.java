package rollcall.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Tests the failures of a connection that a real database does not produce on demand. */
class JdbcTransactionsTest {
  private final List<String> calls = new ArrayList<>();

  @Test
  void aCommitCountsAlthoughClosingFails() throws Exception {
    assertEquals("done", failingAt("close").run((db, flush) -> "done"));
    assertEquals(List.of("setAutoCommit", "commit", "setAutoCommit", "close"), calls);
  }

  @Test
  void aFailedCommitIsRolledBackAndThrown() {
    assertThrows(SQLException.class, () -> failingAt("commit").run((db, flush) -> "done"));
    assertEquals(List.of("setAutoCommit", "commit", "rollback", "setAutoCommit", "close"), calls);
  }

  @Test
  void aFailedRollbackKeepsTheErrorAndDoesNotCommitByAutoCommit() {
    Transactions.Work<String> work =
        (db, flush) -> {
          throw new IOException();
        };
    assertThrows(IOException.class, () -> failingAt("rollback").run(work));
    assertEquals(List.of("setAutoCommit", "rollback", "close"), calls);
  }

  private Transactions failingAt(String failing) {
    InvocationHandler connection =
        (proxy, method, arguments) -> {
          if (!method.getName().equals("getAutoCommit")) {
            calls.add(method.getName());
          }
          if (method.getName().equals(failing)) {
            throw new SQLException("the test makes " + failing + " fail");
          }
          return true;
        };
    return Transactions.jdbc(
        Fakes.of(
            DataSource.class,
            (proxy, method, arguments) -> Fakes.of(Connection.class, connection)));
  }
}
