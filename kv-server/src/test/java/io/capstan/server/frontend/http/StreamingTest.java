package io.capstan.server.frontend.http;

import static io.capstan.server.frontend.http.RawClients.rest;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Streamed responses, admission, the memory budget and draining. */
@Timeout(60)
class StreamingTest implements HttpServer.Handler, BodyStream {
  private static final Duration NEVER = Duration.ofHours(1);
  private static final int BUDGET = 100_000;

  private final RawClients clients = new RawClients();
  private final Queue<Optional<ByteString>> chunks = new ConcurrentLinkedQueue<>();
  private final AtomicInteger closes = new AtomicInteger();
  private final CompletableFuture<WebResponse> slow = new CompletableFuture<>();
  private HttpServer server;
  private int port;

  @BeforeEach
  void start() throws IOException {
    start(NEVER);
  }

  private void start(Duration response) throws IOException {
    server =
        new HttpServer(
            "test",
            1,
            Optional.empty(),
            new HttpLimits(4, BUDGET, BUDGET, NEVER, response, NEVER),
            this);
    port = server.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  @AfterEach
  void stop() throws IOException {
    clients.close();
    server.close();
  }

  @Test
  void aStreamIsChunkedAndItsConnectionIsReused() throws IOException {
    chunks.addAll(List.of(Optional.of(ByteString.copyFromUtf8("abc")), Optional.empty()));
    String text = rest(send("GET /stream HTTP/1.1\r\n\r\nGET / HTTP/1.0\r\n\r\n"));
    assertTrue(text.contains("\r\n\r\n3\r\nabc\r\n0\r\n\r\nHTTP/1.1 200"), text);
    assertEquals(1, closes.get());
  }

  @Test
  void aSilentStreamIsClosedWhenItsClientLeaves() throws IOException {
    openStream().shutdownOutput();
    Await.until("the stream is closed", () -> closes.get() == 1);
  }

  @Test
  void aClientThatDoesNotReadStopsTheSourceAndTimesOut() throws IOException {
    server.close();
    start(Duration.ofSeconds(1));
    chunks.addAll(Collections.nCopies(100, Optional.of(ByteString.copyFrom(new byte[1 << 20]))));
    send("GET /stream HTTP/1.1\r\n\r\n");
    Await.until("the stream is closed", () -> closes.get() == 1);
    assertTrue(chunks.size() > 50, chunks.size() + " chunks are left");
  }

  @Test
  void idleConnectionsAreEvictedBeforeAStream() throws IOException {
    openStream();
    Socket idle = send("");
    for (int i = 0; i < 3; i++) {
      send("");
    }
    assertEquals("", rest(idle));
    assertEquals(0, closes.get());
  }

  @Test
  void drainingEndsStreamsAndWaitsForResponses() throws IOException {
    Socket stream = openStream();
    Socket waiting = send("GET /slow HTTP/1.1\r\n\r\n");
    Await.until("the server waits", () -> slow.getNumberOfDependents() > 0);
    assertFalse(server.drain(Duration.ofMillis(50)));

    slow.complete(WebResponse.text(200, "done"));
    assertTrue(server.drain(NEVER));
    server.close();
    assertTrue(rest(waiting).endsWith("done"));
    assertTrue(rest(stream).endsWith("0\r\n\r\n"));
  }

  @Test
  void drainingDoesNotWaitForAStalledStream() throws IOException {
    chunks.addAll(Collections.nCopies(100, Optional.of(ByteString.copyFrom(new byte[1 << 20]))));
    openStream();
    assertTrue(server.drain(Duration.ofSeconds(30)));
  }

  @Test
  void bodiesShareABudgetThatSmallRequestsDoNotNeed() throws IOException {
    Socket holder = post("/slow", BUDGET);
    Await.until("the server waits", () -> slow.getNumberOfDependents() > 0);
    assertTrue(rest(post("/", BUDGET)).startsWith("HTTP/1.1 429"));
    assertTrue(rest(post("/", 1000)).endsWith("1000 bytes"));

    slow.complete(WebResponse.text(200, "done"));
    assertTrue(rest(holder).endsWith("done"));
    assertTrue(rest(post("/", BUDGET)).endsWith(BUDGET + " bytes"));
  }

  @Test
  void aRefusedRequestGetsNo100Continue() throws IOException {
    String head = "PUT /refused HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n";
    assertTrue(rest(send(head)).startsWith("HTTP/1.1 401"));
    assertTrue(rest(post("/refused", 10 * BUDGET)).startsWith("HTTP/1.1 401"));
  }

  @Override
  public HeaderDecision admit(WebRequest head) {
    return head.path().equals("/refused")
        ? new HeaderDecision.Refused(WebResponse.text(401, ""))
        : new HeaderDecision.Accepted(BUDGET, this);
  }

  @Override
  public CompletableFuture<WebResponse> handle(WebRequest request) {
    return switch (request.path()) {
      case "/slow" -> slow;
      case "/stream" -> completedFuture(WebResponse.streaming(200, Map.of(), this));
      default -> completedFuture(WebResponse.text(200, request.body().size() + " bytes"));
    };
  }

  @Override
  public CompletionStage<Optional<ByteString>> next() {
    return chunks.isEmpty() ? new CompletableFuture<>() : completedFuture(chunks.remove());
  }

  @Override
  public boolean isEndless() {
    return true;
  }

  @Override
  public void close() {
    closes.incrementAndGet();
  }

  private Socket openStream() throws IOException {
    Socket socket = send("GET /stream HTTP/1.1\r\n\r\n");
    assertEquals('H', socket.getInputStream().read());
    return socket;
  }

  private Socket post(String path, int bytes) throws IOException {
    return send(
        "POST " + path + " HTTP/1.0\r\nContent-Length: " + bytes + "\r\n\r\n" + "x".repeat(bytes));
  }

  private Socket send(String text) throws IOException {
    return clients.send(port, Optional.empty(), text);
  }
}
