package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of tests/mirror/job.py. The jobs are in the library's package, so that they can
 * watch its callbacks.
 */
final class Protocol {
  interface Performer {
    @Nullable Object perform(Json request) throws Exception;
  }

  static final Gson GSON =
      new GsonBuilder()
          .serializeNulls()
          .registerTypeHierarchyAdapter(
              Enum.class,
              (JsonSerializer<Enum<?>>)
                  (value, _, _) -> new JsonPrimitive(value.name().toLowerCase(Locale.ROOT)))
          .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
          .create();

  private static final BufferedReader INPUT =
      new BufferedReader(new InputStreamReader(System.in, UTF_8));
  private static final PrintStream OUTPUT = new PrintStream(System.out, true, UTF_8);
  private static final HttpClient CLIENT = HttpClient.newHttpClient();

  private Protocol() {}

  /** The pool has one connection, because the mirror must never wait for a second. */
  static DataSource pool(String url) {
    var pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setMaximumPoolSize(1);
    return pool;
  }

  static void serve(Performer performer) {
    for (Json request = receive(); !request.isNull(); request = receive()) {
      var answer = new JsonObject();
      try {
        answer.add("result", GSON.toJsonTree(performer.perform(request)));
      } catch (Exception failure) {
        answer.addProperty("error", failure.toString());
        answer.addProperty("refused", failure instanceof ConnectRefusedException);
      }
      OUTPUT.println(answer);
    }
  }

  static Json ask(Map<String, Object> message) {
    OUTPUT.println(GSON.toJson(message));
    return receive();
  }

  static Mirror.Builder builder(Json request, DataSource pool, LoginStore store) {
    Json patience = request.get("database_timeout");
    Mirror.Builder builder =
        Mirror.builder(
                request.get("url").text(),
                request.get("token").text(),
                Transactions.jdbc(pool),
                store)
            .httpClient(CLIENT)
            .timeout(seconds(request.get("timeout")))
            .databaseTimeout(patience.isNull() ? Duration.ofMinutes(5) : seconds(patience))
            .budget(seconds(request.get("budget")));
    return request.get("without").is("report") ? builder.report(false) : builder;
  }

  /** Performs the calls that both jobs have. */
  static @Nullable Object perform(Mirror mirror, Json request) {
    String org = request.get("org").text();
    return switch (request.get("call").text()) {
      case "connect" -> mirror.connect(org, setup(request));
      case "disconnect" -> {
        mirror.disconnect(org);
        yield null;
      }
      case "customers" -> mirror.customers();
      case "profiles" -> mirror.profiles(org);
      case "accept" -> mirror.accept(org, invitation(request.get("invitation")));
      case "catch_up" -> mirror.catchUp(org);
      default -> throw new IllegalArgumentException("unknown call");
    };
  }

  /** Runs any statement, and returns its rows as text. */
  static JsonArray rows(Connection db, String sql) throws SQLException {
    var rows = new JsonArray();
    try (Statement statement = db.createStatement()) {
      ResultSet found = statement.execute(sql) ? statement.getResultSet() : null;
      while (found != null && found.next()) {
        var row = new JsonArray();
        for (int column = 1; column <= found.getMetaData().getColumnCount(); column++) {
          row.add(found.getString(column));
        }
        rows.add(row);
      }
    }
    return rows;
  }

  private static Json receive() {
    try {
      return Json.parse(requireNonNullElse(INPUT.readLine(), ""));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static Setup setup(Json request) {
    Json provider = request.get("provider");
    Setup setup = provider.isNull() ? new Setup() : Setup.provider(provider.text());
    Json settings = request.get("settings");
    for (String field : settings.isNull() ? Set.<String>of() : settings.names()) {
      setup = setup.setting(field, settings.get(field).element());
    }
    return setup.imported(request.get("imported").flagOrFalse());
  }

  private static Invitation invitation(Json fields) {
    return new Invitation(
        fields.get("email").textOrEmpty(),
        Instant.parse(fields.get("expires").text()),
        fields.get("guest").flagOrFalse(),
        fields.get("confirmed").flagOrFalse());
  }

  private static Duration seconds(Json value) {
    return Duration.ofNanos(Math.round(value.element().getAsDouble() * 1e9));
  }
}
