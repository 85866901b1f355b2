package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import javax.net.ServerSocketFactory;

/**
 * Answers each connection on loopback with the same bytes, and leaves it to the client to close.
 */
final class FakeServer implements AutoCloseable {
  final List<String> heads = new CopyOnWriteArrayList<>();
  final CountDownLatch closedByClient = new CountDownLatch(1);

  private final ServerSocket listener;

  FakeServer(String answer) throws IOException {
    this(answer, ServerSocketFactory.getDefault());
  }

  FakeServer(String answer, ServerSocketFactory factory) throws IOException {
    listener = factory.createServerSocket(0, 0, InetAddress.getLoopbackAddress());
    var thread = new Thread(() -> serve(answer));
    thread.setDaemon(true);
    thread.start();
  }

  static String answer(int status, String body) {
    return "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
        .formatted(status, body.length(), body);
  }

  int port() {
    return listener.getLocalPort();
  }

  String url(String scheme) {
    return scheme + "://127.0.0.1:" + port();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private void serve(String answer) {
    while (!listener.isClosed()) {
      try (Socket client = listener.accept()) {
        var input = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
        heads.add(
            input.lines().takeWhile(line -> !line.isEmpty()).collect(Collectors.joining("\n")));
        client.getOutputStream().write(answer.getBytes(UTF_8));
        input.transferTo(new StringWriter());
      } catch (IOException | UncheckedIOException ended) {
        // The client has refused the certificate or reset the connection, or the test is over.
      }
      closedByClient.countDown();
    }
  }
}
