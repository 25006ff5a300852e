package io.capstan.server.frontend.http;

import static io.capstan.server.frontend.http.RawClients.rest;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HttpServerTest {
  private static final Duration NEVER = Duration.ofHours(1);
  private static final Duration SOON = Duration.ofMillis(100);
  private static final int LARGE = 16 << 20;

  private final RawClients clients = new RawClients();
  private final List<HttpServer> servers = new ArrayList<>();
  private final CompletableFuture<WebResponse> slow = new CompletableFuture<>();
  private int port;

  @BeforeEach
  void startWithoutTimeouts() throws IOException {
    start(NEVER, NEVER, NEVER);
  }

  @AfterEach
  void close() throws IOException {
    clients.close();
    servers.forEach(HttpServer::close);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "GET / HTTP/1.1\r\nHo", "POST / HTTP/1.1\r\nContent-Length: 5\r\n\r\nx"})
  void anIncompleteRequestTimesOut(String sent) throws IOException {
    start(SOON, NEVER, NEVER);
    assertEquals("", rest(send(sent)));
  }

  @Test
  void anIdleConnectionTimesOut() throws IOException {
    start(NEVER, NEVER, SOON);
    assertTrue(rest(send("GET /a%20b?c HTTP/1.1\r\n\r\n")).endsWith("[/a b]"));
  }

  @Test
  void aResponseThatTimesOutIsCanceled() throws IOException {
    start(NEVER, SOON, NEVER);
    assertEquals("", rest(send("GET /slow HTTP/1.1\r\n\r\n")));
    Await.until("the work is canceled", slow::isCancelled);
  }

  @Test
  void theOldestConnectionIsEvictedAtTheLimit() throws IOException {
    Socket oldest = send("");
    Socket second = send("GET /second HTTP/1.0\r\n");
    send("");

    assertTrue(rest(send("GET /new HTTP/1.0\r\n\r\n")).endsWith("[/new]"));
    assertEquals("", rest(oldest));
    second.getOutputStream().write("\r\n".getBytes(UTF_8));
    assertTrue(rest(second).endsWith("[/second]"));
  }

  @Test
  void aClientThatDoesNotReadLosesItsBufferToOneThatDoes() throws IOException {
    Socket stalled = send("GET /large HTTP/1.0\r\n\r\n");
    assertEquals('H', stalled.getInputStream().read());

    Socket reader = send("GET /large HTTP/1.0\r\n\r\n");
    assertEquals('H', reader.getInputStream().read());
    // Waits for the I/O thread: a reader that keeps up with its first write needs no buffer.
    assertStatus(200, "GET / HTTP/1.0\r\n\r\n");

    assertTrue(rest(reader).length() > LARGE);
    assertTrue(rest(stalled).length() < LARGE);
  }

  @Test
  void pipelinedRequestsAreAnsweredInOrderAfterAHalfClose() throws IOException {
    Socket socket = send("GET /slow HTTP/1.1\r\n\r\nGET /next HTTP/1.1\r\n\r\n");
    socket.shutdownOutput();
    Await.until("the server waits", () -> slow.getNumberOfDependents() > 0);
    slow.complete(WebResponse.text(200, "first"));

    assertTrue(rest(socket).matches("(?s).*first.*\\[/next]"));
  }

  @Test
  void aChunkedBodyGets100ContinueAndIsTruncatedAboveTheLimit() throws IOException {
    Socket socket =
        send(
            """
            POST / HTTP/1.1\r
            Expect: 100-continue\r
            Connection: close\r
            Transfer-Encoding: chunked\r
            \r
            """);
    assertEquals("HTTP/1.1 100", new String(socket.getInputStream().readNBytes(12), UTF_8));
    socket.getOutputStream().write(("3\r\nabc\r\n".repeat(3) + "0\r\n\r\n").getBytes(UTF_8));

    assertTrue(rest(socket).endsWith("[/abcab]"));
  }

  @Test
  void malformedRequestsAreRejected() throws IOException {
    assertStatus(400, "nonsense\r\n\r\n");
    assertStatus(400, "GET /%zz HTTP/1.0\r\n\r\n");
    assertStatus(400, "POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n");
    assertStatus(400, "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n");
    assertStatus(
        400,
        "PUT / HTTP/1.1\r\nConnection: close\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n");
    assertStatus(431, "GET / HTTP/1.1\r\n" + "a:b\r\n".repeat(201) + "\r\n");
    assertStatus(200, "GET / HTTP/1.0\r\n" + "a:b\r\n".repeat(200) + "\r\n");
  }

  @Test
  void aResponseThatCannotBeEncodedBecomesAnInternalError() throws IOException {
    slow.complete(WebResponse.text(200, "").withHeader("Broken", "line\nbreak"));
    assertStatus(500, "GET /slow HTTP/1.0\r\n\r\n");
  }

  private void assertStatus(int status, String request) throws IOException {
    String response = rest(send(request));
    assertTrue(response.startsWith("HTTP/1.1 " + status), response);
  }

  private void start(Duration request, Duration response, Duration idle) throws IOException {
    HttpLimits limits = new HttpLimits(3, 4, LARGE, request, response, idle);
    HttpServer server = new HttpServer("test", 1, Optional.empty(), limits, this::handle);
    servers.add(server);
    port = server.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  private CompletableFuture<WebResponse> handle(WebRequest request) {
    String path = request.path();
    String text =
        path.equals("/large")
            ? "x".repeat(LARGE)
            : "[" + path + request.body().toStringUtf8() + "]";
    return path.equals("/slow")
        ? slow
        : CompletableFuture.completedFuture(WebResponse.text(200, text));
  }

  private Socket send(String text) throws IOException {
    return clients.send(port, Optional.empty(), text);
  }
}
