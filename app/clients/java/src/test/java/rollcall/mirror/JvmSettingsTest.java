package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A JVM reads some of its properties only once, so these tests start JVMs of their own. */
class JvmSettingsTest {
  private static final String ANSWER = FakeServer.answer(418, "");
  private static final String PASSWORD = "password";

  /** Sends a request to each URL, and prints the errors. */
  public static void main(String[] urls) {
    if (Boolean.getBoolean("occupyCommonPool")) {
      occupyCommonPool();
    }
    for (String url : urls) {
      System.out.println(
          Fakes.failureOfConnect(Fakes.builder(url, Fakes.TOKEN).timeout(Duration.ofMinutes(1))));
    }
  }

  @Test
  void eachSchemeUsesItsProxy() throws Exception {
    try (var server = new FakeServer(ANSWER);
        var plain = new FakeServer(ANSWER);
        var tunnel = new FakeServer(ANSWER)) {
      List<String> options =
          List.of(
              "-Dhttp.proxyHost=127.0.0.1",
              "-Dhttp.proxyPort=" + plain.port(),
              "-Dhttps.proxyHost=127.0.0.1",
              "-Dhttps.proxyPort=" + tunnel.port(),
              "-Dhttp.nonProxyHosts=");
      request(options, server.url("http"), server.url("https"));
      assertEquals(List.of(), server.heads);
      assertTrue(plain.heads.get(0).startsWith("GET " + server.url("http") + "/roles "));
      assertTrue(tunnel.heads.get(0).startsWith("CONNECT 127.0.0.1:" + server.port()));
      assertFalse(tunnel.heads.get(0).contains(Fakes.TOKEN));
    }
  }

  @Test
  void anExemptHostUsesNoProxy() throws Exception {
    try (var server = new FakeServer(ANSWER);
        var proxy = new FakeServer(ANSWER)) {
      List<String> options =
          List.of(
              "-Dhttp.proxyHost=127.0.0.1",
              "-Dhttp.proxyPort=" + proxy.port(),
              "-Dhttp.nonProxyHosts=127.0.0.1");
      request(options, server.url("http"));
      assertEquals(List.of(), proxy.heads);
      assertEquals(1, server.heads.size());
    }
  }

  @Test
  void aPrivateCertificateIsTrustedOnlyWithTheTrustStore(@TempDir Path folder) throws Exception {
    Path store = folder.resolve("store.p12");
    try (var server = new FakeServer(ANSWER, newIdentity(store).getServerSocketFactory())) {
      String refusal = request(List.of(), server.url("https"));
      assertTrue(refusal.contains("certification path"), refusal);
      assertFalse(server.heads.toString().contains(Fakes.TOKEN));

      List<String> options =
          List.of(
              "-Djavax.net.ssl.trustStore=" + store,
              "-Djavax.net.ssl.trustStorePassword=" + PASSWORD);
      String answer = request(options, server.url("https"));
      assertTrue(answer.contains("status 418"), answer);
    }
  }

  @Test
  void aBusyCommonPoolDelaysNoAnswer() throws Exception {
    try (var server = new FakeServer(ANSWER)) {
      String answer = request(List.of("-DoccupyCommonPool=true"), server.url("http"));
      assertTrue(answer.contains("status 418"), answer);
    }
  }

  /** Blocks each of the pool's threads, as an application's parallel stream can. */
  private static void occupyCommonPool() {
    var started = new Semaphore(0);
    Runnable block =
        () -> {
          started.release();
          new Semaphore(0).acquireUninterruptibly();
        };
    for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
      ForkJoinPool.commonPool().execute(block);
      started.acquireUninterruptibly();
    }
  }

  private static SSLContext newIdentity(Path store) throws Exception {
    String options = "-genkeypair -keyalg EC -dname CN=test -ext SAN=IP:127.0.0.1";
    var arguments = new ArrayList<>(List.of(options.split(" ")));
    arguments.addAll(List.of("-keystore", store.toString(), "-storepass", PASSWORD));
    run("keytool", arguments);
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray()), PASSWORD.toCharArray());
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }

  private static String request(List<String> options, String... urls) throws Exception {
    var arguments = new ArrayList<>(options);
    arguments.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    arguments.add(JvmSettingsTest.class.getName());
    arguments.addAll(List.of(urls));
    return run("java", arguments);
  }

  private static String run(String program, List<String> arguments) throws Exception {
    var command = new ArrayList<>(arguments);
    command.add(0, Path.of(System.getProperty("java.home"), "bin", program).toString());
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
    return output;
  }
}
