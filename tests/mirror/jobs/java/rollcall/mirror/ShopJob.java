package rollcall.mirror;

import com.google.gson.JsonArray;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Serves the calls of tests/mirror/job.py with {@link ShopStore}. Its argument is a JDBC URL. */
record ShopJob(String url, DataSource pool) {
  public static void main(String[] arguments) {
    Protocol.serve(new ShopJob(arguments[0], Protocol.pool(arguments[0]))::perform);
  }

  private @Nullable Object perform(Json request) throws SQLException {
    Json detached = request.get("detached");
    LoginStore store = detached.isNull() ? new ShopStore() : detaching(detached.text());
    Mirror.Builder builder = Protocol.builder(request, pool, store).roles("admin", "member");
    Mirror mirror = request.get("watch").flag() ? builder.build(Watched::new) : builder.build();
    return switch (request.get("call").text()) {
      case "sql" -> firstValue(request.get("query").text());
      case "check" -> {
        mirror.checkLogins("maple", "oak", this::signUp, this::signsIn);
        yield null;
      }
      default -> Protocol.perform(mirror, request);
    };
  }

  /** Returns a wrong store, in which one method uses a connection of its own. */
  private LoginStore detaching(String name) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (!method.getName().equals(name)) {
            return method.invoke(new ShopStore(), arguments);
          }
          try (Connection own = DriverManager.getConnection(url)) {
            arguments[0] = new Scope(((Scope) arguments[0]).org(), own);
            return method.invoke(new ShopStore(), arguments);
          }
        };
    return (LoginStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {LoginStore.class}, handler);
  }

  private String signUp(String email) throws SQLException {
    try (Connection db = pool.getConnection()) {
      Sql.update(
          db, "INSERT INTO logins (email, password_digest) VALUES (LOWER(?), 'known')", email);
      return String.valueOf(Sql.number(db, "SELECT id FROM logins WHERE email = LOWER(?)", email));
    }
  }

  private boolean signsIn(String id) throws SQLException {
    return firstValue("SELECT password_digest FROM logins WHERE id = " + id).equals("known");
  }

  private String firstValue(String sql) throws SQLException {
    try (Connection db = pool.getConnection()) {
      JsonArray rows = Protocol.rows(db, sql);
      return rows.isEmpty() ? "" : rows.get(0).getAsJsonArray().get(0).getAsString();
    }
  }
}
