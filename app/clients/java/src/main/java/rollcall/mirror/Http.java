package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Sends requests. Its errors show neither the token nor the query, which may hold an email. */
final class Http {
  /** An answer with its header Date, which is "" if a proxy has omitted it. */
  record Answer(int status, Json body, String date) {
    /**
     * Returns true if Rollcall has answered with this error. A proxy's body would not repeat the
     * status.
     */
    boolean isProblem(int code) {
      return status == code && body.get("status").is(code);
    }

    /** Returns true if Rollcall refuses a report because it keeps another application's. */
    boolean isOtherApplication() {
      Json type = body.get("type");
      return status == 409 && type.isText() && type.textOrEmpty().endsWith("/other-application");
    }
  }

  private static final String VERSION = "0.15.0";

  private final HttpClient client;
  private final String url;
  private final String token;
  private final Duration timeout;

  Http(HttpClient client, String url, String token, Duration timeout) {
    this.client = client;
    this.url = url.strip().replaceFirst("/+$", "");
    this.token = token.strip();
    this.timeout = timeout;
    if (!isValidUrl(this.url)) {
      throw new IllegalArgumentException(
          "Rollcall: the URL needs http:// or https://, a host name without an underscore,"
              + " and no query");
    }
    // The JDK's own message for a bad header would show the token.
    if (!this.token.matches("[!-~]+")) {
      throw new IllegalArgumentException(
          "Rollcall: the token is empty or has an invalid character; copy it again");
    }
    if (client.followRedirects() != HttpClient.Redirect.NEVER) {
      throw new IllegalArgumentException(
          "Rollcall: the HttpClient must not follow redirects, which could leak the token");
    }
  }

  /** Returns a copy with a fifth of the timeout. */
  Http impatient() {
    return new Http(client, url, token, timeout.dividedBy(5));
  }

  /** Returns a successful answer, or one with a tolerated status. */
  Answer request(String method, String path, @Nullable Map<String, Object> body, int... tolerated) {
    String route = method + " " + path.split("\\?", 2)[0];
    HttpResponse<String> response = send(route, build(method, path, body));
    int status = response.statusCode();
    Json json = Json.parse(response.body());
    var answer = new Answer(status, json, response.headers().firstValue("Date").orElse(""));
    if (status / 100 != 2 && Arrays.stream(tolerated).noneMatch(other -> other == status)) {
      throw failure(route, describe(answer), status);
    }
    if (json.isNull() && status != 204) {
      throw RollcallException.incomplete();
    }
    return answer;
  }

  /** Returns the answer's status and detail, for a message. */
  String describe(Answer answer) {
    Json detail = answer.body().get("detail");
    String text = detail.isText() ? " " + detail.textOrEmpty().replace(token, "") : "";
    return "status " + answer.status() + text;
  }

  private HttpRequest build(String method, String path, @Nullable Map<String, Object> body) {
    // With HTTP/2, which is its default, the JDK would ask a plain server for an upgrade.
    return HttpRequest.newBuilder(URI.create(url + path))
        .version(HttpClient.Version.HTTP_1_1)
        .header("Authorization", "Bearer " + token)
        .header("Content-Type", "application/json")
        .header("User-Agent", "rollcall-mirror-java/" + VERSION)
        .method(method, HttpRequest.BodyPublishers.ofString(body == null ? "" : Json.write(body)))
        .timeout(timeout)
        .build();
  }

  /**
   * A request's own timeout ends when the headers arrive, so it would not end a body that stalls.
   * And {@code sendAsync} delivers its answer through the JVM's common pool, which the application
   * may keep busy. So each request gets a thread, whose interruption closes the connection.
   */
  private HttpResponse<String> send(String route, HttpRequest request) {
    var response =
        new FutureTask<>(() -> client.send(request, HttpResponse.BodyHandlers.ofString(UTF_8)));
    new Thread(response, "rollcall-request").start();
    try {
      return response.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException failed) {
      // The cause is not chained, because it may quote an answer that echoes the token.
      throw failure(
          route, RollcallException.describe(requireNonNullElse(failed.getCause(), failed)), 0);
    } catch (TimeoutException late) {
      response.cancel(true);
      throw failure(route, "timed out after " + timeout.toMillis() + " ms", 0);
    } catch (InterruptedException interrupted) {
      response.cancel(true);
      throw RollcallException.during(route, interrupted);
    }
  }

  private RollcallException failure(String route, String reason, int status) {
    String advice =
        switch (status) {
          case 401, 403 -> "check that the token is valid and has the role support";
          case 404 -> "check Rollcall's URL, or connect again if the directory was deleted";
          case 400, 422 -> "correct the call's arguments";
          case 429, 507 -> "check whether the directory is frozen or has reached a limit";
          default -> "check Rollcall's URL and health, and try again";
        };
    return new RollcallException(
        route + ": " + reason.replace(token, "") + "; " + advice, status, null);
  }

  private static boolean isValidUrl(String url) {
    try {
      return url.matches("(?i)https?://[^?#]+") && new URI(url).getHost() != null;
    } catch (URISyntaxException malformed) {
      return false;
    }
  }
}
