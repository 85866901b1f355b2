package rollcall.mirror;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Logger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Relays each call of its store to tests/mirror/relayed_store.py. Its argument is a JDBC URL. */
record RelayedJob(DataSource pool) {
  private static final Logger LOGGER = Logger.getLogger("rollcall.mirror");

  public static void main(String[] arguments) {
    LOGGER.setFilter(line -> {
      Protocol.ask(Map.of("callback", "report", "arguments", List.of(line.getMessage())));
      return false;
    });
    Protocol.serve(new RelayedJob(Protocol.pool(arguments[0]))::perform);
  }

  private @Nullable Object perform(Json request) {
    String call = request.get("call").text();
    // The compiler refuses a store that lacks a method, and the other two options do not exist.
    if (call.equals("new")
        && Stream.of("without", "domains", "callbacks").anyMatch(request.names()::contains)) {
      return "impossible";
    }
    Mirror.Builder builder =
        Protocol.builder(request, pool, store(request.get("without").isNull()))
            .roles(request.get("roles").texts().toArray(String[]::new));
    if (request.get("guest").isText()) {
      builder.guest(request.get("guest").text());
    }
    Mirror mirror = builder.publicMembers(request.get("public_members").flagOrFalse()).build();
    return switch (call) {
      case "new" -> null;
      case "check" -> {
        mirror.checkLogins(
            "maple",
            "oak",
            email -> probe("sign_up", email).text(),
            id -> probe("signs_in", id).flag(),
            checkOptions(request.get("check")));
        yield null;
      }
      default -> Protocol.perform(mirror, request);
    };
  }

  private CheckOptions checkOptions(Json declared) {
    var options = new CheckOptions().signUpVerifies(declared.get("sign_up_verifies").flagOrFalse());
    if (declared.get("owner").isText()) {
      options.owner(declared.get("owner").text());
    }
    if (declared.get("has_access").flagOrFalse()) {
      options.hasAccess((org, id) -> probe("has_access", org, id).flag());
    }
    return options;
  }

  private LoginStore store(boolean hasOptionalMethods) {
    InvocationHandler handler =
        (proxy, method, arguments) ->
            method.isDefault() && !hasOptionalMethods
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : relayMethod(method, arguments);
    return (LoginStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {LoginStore.class}, handler);
  }

  private static @Nullable Object relayMethod(Method method, Object[] arguments)
      throws SQLException {
    Scope scope = (Scope) arguments[0];
    List<Object> values = Arrays.asList(arguments);
    values.set(0, scope.org());
    values.replaceAll(value -> value instanceof Person person ? person.email() : value);
    String name = method.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
    JsonElement result = relay(scope.connection(), name, values).element();
    if (name.equals("login")) {
      return Optional.ofNullable(Protocol.GSON.fromJson(result, LoginRow.class));
    }
    return method.getReturnType() == void.class
        ? null
        : Protocol.GSON.fromJson(result, method.getGenericReturnType());
  }

  private Json probe(String name, Object... arguments) throws SQLException {
    try (Connection db = pool.getConnection()) {
      return relay(db, name, List.of(arguments));
    }
  }

  /** Announces a call, and runs the test's queries until it sends the call's result or error. */
  private static Json relay(Connection db, String name, List<Object> arguments)
      throws SQLException {
    Json answer = Protocol.ask(Map.of("callback", name, "arguments", arguments));
    SQLException failure = null;
    while (answer.get("query").isText()) {
      var rows = new JsonArray();
      try {
        rows = Protocol.rows(db, answer.get("query").text());
      } catch (SQLException refused) {
        failure = refused;
      }
      answer = Protocol.ask(Map.of("callback", "rows", "arguments", rows));
    }
    if (failure != null) {
      throw failure;
    }
    if (answer.get("error").isText()) {
      throw new IllegalStateException(answer.get("error").text());
    }
    return answer.get("result");
  }
}
