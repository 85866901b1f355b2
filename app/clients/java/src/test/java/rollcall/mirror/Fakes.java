package rollcall.mirror;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/** Makes a mirror without a database. That suffices for the first request of {@code connect}. */
final class Fakes {
  static final String TOKEN = "the-secret-token";

  private Fakes() {}

  static <T> T of(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(Fakes.class.getClassLoader(), new Class<?>[] {type}, handler));
  }

  static Mirror.Builder builder(String url, String token) {
    InvocationHandler unused =
        (proxy, method, arguments) -> {
          throw new AssertionError(method);
        };
    return Mirror.builder(url, token, of(Transactions.class, unused), of(LoginStore.class, unused))
        .roles("member");
  }

  static RollcallException failureOfConnect(Mirror.Builder builder) {
    return assertThrows(RollcallException.class, () -> builder.build().connect("maple"));
  }

  /** Checks all that a logger would print, including the causes. */
  static void assertShowsWithoutToken(String expected, Throwable failure) {
    var trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    assertTrue(failure.toString().contains(expected), trace::toString);
    assertFalse(trace.toString().contains(TOKEN), trace::toString);
  }
}
