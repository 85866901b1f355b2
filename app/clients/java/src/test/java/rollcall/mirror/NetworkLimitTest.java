package rollcall.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import rollcall.mirror.spring.SpringTransactions;

/** The connection notes its limit at each call. No pool resets that limit here. */
class NetworkLimitTest {
  private final List<String> calls = new ArrayList<>();
  private final Connection connection =
      Fakes.of(Connection.class, (proxy, method, arguments) -> answer(method, arguments));
  private final DataSource source =
      new DelegatingDataSource() {
        @Override
        public Connection getConnection() {
          return connection;
        }
      };
  private int limitMs;
  private boolean isSupported = true;

  @ParameterizedTest
  @CsvSource({"jdbc, 0, 60000", "jdbc, 90000, 60000", "jdbc, 7, 7", "spring, 0, 60000"})
  void theLimitCoversTheCommitAndEndsBeforeTheRelease(String kind, int own, int expected)
      throws Exception {
    limitMs = own;
    transactions(kind).run(Duration.ofMinutes(1), (db, flush) -> "done");
    assertEquals(List.of("commit " + expected, "close " + own), calls);
  }

  @ParameterizedTest
  @ValueSource(strings = {"jdbc", "spring"})
  void theLimitCoversTheRollback(String kind) {
    Transactions.Work<String> work =
        (db, flush) -> {
          throw new IOException();
        };
    assertThrows(IOException.class, () -> transactions(kind).run(Duration.ofSeconds(1), work));
    assertEquals(List.of("rollback 1000", "close 0"), calls);
  }

  @Test
  void theApplicationsOwnTransactionsLimitTheWork() throws Exception {
    var own =
        new Transactions() {
          @Override
          public <T> T run(Work<T> work) throws Exception {
            return work.run(connection, () -> {});
          }
        };
    int during = own.run(Duration.ofSeconds(1), (db, flush) -> db.getNetworkTimeout());
    assertEquals(List.of(1000, 0), List.of(during, limitMs));
  }

  @Test
  void aMirrorWaitsForSixtySecondsByDefault() {
    LoginStore store = Fakes.of(LoginStore.class, (proxy, method, arguments) -> List.of());
    Mirror mirror =
        Mirror.builder("http://127.0.0.1:0", Fakes.TOKEN, transactions("jdbc"), store)
            .roles("member")
            .build();
    assertThrows(RollcallException.class, mirror::customers);
    assertEquals(List.of("rollback 60000", "close 0"), calls);
  }

  @ParameterizedTest
  @CsvSource({"PT0.0001S, 1", "P30D, 2147483647", "PT9223372036854775807S, 2147483647"})
  void anExtremeLimitStaysALimit(Duration timeout, int expected) throws SQLException {
    try (var _ = NetworkLimit.set(connection, timeout)) {
      assertEquals(expected, limitMs);
    }
  }

  @Test
  void aDriverWithoutLimitsStillWorks() throws Exception {
    isSupported = false;
    assertEquals("done", transactions("jdbc").run(Duration.ofSeconds(1), (db, flush) -> "done"));
  }

  private Transactions transactions(String kind) {
    return kind.equals("jdbc")
        ? Transactions.jdbc(source)
        : new SpringTransactions(new DataSourceTransactionManager(source), source);
  }

  private @Nullable Object answer(Method method, Object[] arguments) throws SQLException {
    String name = method.getName();
    if (name.endsWith("NetworkTimeout") && !isSupported) {
      throw new SQLFeatureNotSupportedException();
    }
    switch (name) {
      case "getNetworkTimeout" -> {
        return limitMs;
      }
      case "setNetworkTimeout" -> limitMs = (Integer) arguments[1];
      case "commit", "rollback", "close" -> calls.add(name + " " + limitMs);
      default -> {}
    }
    return method.getReturnType() == boolean.class ? false : null;
  }
}
