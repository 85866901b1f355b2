package rollcall.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static rollcall.mirror.Fakes.TOKEN;
import static rollcall.mirror.Fakes.assertShowsWithoutToken;
import static rollcall.mirror.Fakes.failureOfConnect;

import java.io.IOException;
import java.net.Authenticator;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HttpTest {
  private static final String UNUSED_URL = "http://127.0.0.1:0";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n{\r\n"
      })
  void aStalledAnswerTimesOutAndLosesItsConnection(String beginning) throws Exception {
    try (var server = new FakeServer(beginning)) {
      assertShowsWithoutToken(
          "timed out",
          failureOfConnect(
              Fakes.builder(server.url("http"), TOKEN).timeout(Duration.ofSeconds(2))));
      // On a busy machine, the time can be up before the client has connected.
      assertTrue(server.heads.isEmpty() || server.closedByClient.await(30, TimeUnit.SECONDS));
    }
  }

  @Test
  void anErrorHasTheStatusAndAdviceButNoEchoedToken() throws IOException {
    RollcallException failure =
        failureAfter(FakeServer.answer(401, "{\"detail\": \"bad " + TOKEN + "\"}"));
    assertEquals(401, failure.status());
    assertShowsWithoutToken("GET /roles: status 401 bad ; check that the token", failure);
  }

  @ParameterizedTest
  @ValueSource(strings = {"Bearer " + TOKEN, "HTTP/1.1 200 OK\r\nContent-Length: " + TOKEN})
  void aMalformedHeadShowsNoEchoedToken(String head) throws IOException {
    assertShowsWithoutToken("check Rollcall's URL", failureAfter(head + "\r\n\r\n"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "null", "<html>", "{a: 1}", "{} {}", "[1,]", "{\"a\": ", "\"\\uXXXX\"", TOKEN})
  void aBodyThatIsNotStrictJsonIsIncomplete(String body) throws IOException {
    try (var server = new FakeServer(FakeServer.answer(200, body))) {
      assertShowsWithoutToken(
          "incomplete", failureOfConnect(Fakes.builder(server.url("http"), TOKEN)));
      assertEquals(1, server.heads.size());
    }
  }

  @Test
  void aFailedConnectionNamesItsInnerCause() {
    assertShowsWithoutToken(
        "java.net.ConnectException (caused by java.nio.channels.",
        failureOfConnect(Fakes.builder(UNUSED_URL, TOKEN)));
  }

  @Test
  void anInnerCauseShowsNoMessageAndMayFormACycle() {
    var outer = new IOException("outer");
    outer.initCause(new IllegalStateException(TOKEN, outer));
    assertEquals(
        "java.io.IOException: outer (caused by java.lang.IllegalStateException)",
        RollcallException.describe(outer));
  }

  @Test
  void aRedirectIsNotFollowed() throws IOException {
    try (var other = new FakeServer(FakeServer.answer(500, ""))) {
      String redirect = "HTTP/1.1 307 X\r\nContent-Length: 0\r\nLocation: " + other.url("http");
      assertEquals(307, failureAfter(redirect + "\r\n\r\n").status());
      assertEquals(List.of(), other.heads);
    }
  }

  @Test
  void anInterruptEndsTheRequestAndStaysSet() throws IOException {
    Thread.currentThread().interrupt();
    assertShowsWithoutToken("Interrupted", failureAfter(""));
    assertTrue(Thread.interrupted());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", TOKEN + "\nmore", "Bearer " + TOKEN, TOKEN + "\u200b"})
  void aDamagedTokenIsRefusedWithoutBeingShown(String token) {
    assertRefused("copy it again", Fakes.builder(UNUSED_URL, token));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        TOKEN,
        "http://a_b.example",
        "ftp://a.example",
        "http://a.example/ " + TOKEN,
        "http://a.example?" + TOKEN
      })
  void aWrongUrlIsRefusedWithoutBeingShown(String url) {
    assertRefused("the URL needs", Fakes.builder(url, TOKEN));
  }

  @Test
  void aClientThatFollowsRedirectsIsRefused() {
    HttpClient client = HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build();
    assertRefused("redirects", Fakes.builder(UNUSED_URL, TOKEN).httpClient(client));
  }

  @Test
  void aClientWithAnAuthenticatorSendsTheToken() throws IOException {
    HttpClient client = HttpClient.newBuilder().authenticator(new Authenticator() {}).build();
    try (var server = new FakeServer(FakeServer.answer(418, ""))) {
      Mirror.Builder builder = Fakes.builder(server.url("http"), TOKEN).httpClient(client);
      assertEquals(418, failureOfConnect(builder).status());
      assertTrue(server.heads.get(0).contains("Bearer " + TOKEN));
    }
  }

  private static void assertRefused(String reason, Mirror.Builder builder) {
    assertShowsWithoutToken(reason, assertThrows(IllegalArgumentException.class, builder::build));
  }

  /** The token ends with a newline, as it does when it was read from a file. */
  private static RollcallException failureAfter(String answer) throws IOException {
    try (var server = new FakeServer(answer)) {
      return failureOfConnect(Fakes.builder(server.url("http"), TOKEN + "\n"));
    }
  }
}
