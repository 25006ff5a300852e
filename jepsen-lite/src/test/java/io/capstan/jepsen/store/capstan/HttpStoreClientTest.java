package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the client records and retries the responses of a scripted server. */
class HttpStoreClientTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  enum Response {
    SEVEN(200, "{'value':7}"),
    REFUSED(503, "{'error':{'code':'UNAVAILABLE','outcome':'refused'}}"),
    UNKNOWN(504, "{'error':{'code':'OUTCOME_UNKNOWN','outcome':'unknown'}}"),
    NO_KEYSPACE(404, "{'error':{'code':'KEYSPACE_UNKNOWN','outcome':'refused'}}"),
    NOT_JSON(503, "<html>"),
    NONE(0, "");

    private final int status;
    private final String body;

    Response(int status, String body) {
      this.status = status;
      this.body = body.replace('\'', '"');
    }
  }

  /** A generator with which no increment is abandoned. */
  private static final class Counting implements RandomGenerator {
    private long next;

    @Override
    public long nextLong() {
      return next++;
    }

    @Override
    public int nextInt(int bound) {
      return bound - 1;
    }
  }

  private final Queue<Response> script = new ConcurrentLinkedQueue<>();
  private final List<String> nodes = new CopyOnWriteArrayList<>();
  private final List<String> keys = new CopyOnWriteArrayList<>();
  private final List<String> tokens = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private HttpStoreClient client;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::respond);
    server.start();
    String address = "127.0.0.1:" + server.getAddress().getPort();
    CapstanLanes.Row row = CapstanLanes.ROWS.get(0);
    HttpSession session =
        new HttpSession(
            HTTP,
            node -> {
              nodes.add(node);
              return address;
            },
            row,
            Duration.ofMinutes(1));
    client = new HttpStoreClient(session, row, List.of("n1", "n2", "n3"), new Counting());
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      keys.add(exchange.getRequestHeaders().getFirst("Idempotency-Key"));
      tokens.add(exchange.getRequestHeaders().getFirst("Capstan-Session"));
      Response response = script.remove();
      if (response == Response.SEVEN) {
        exchange.getResponseHeaders().add("Capstan-Session", "t" + tokens.size());
      }
      if (response != Response.NONE) {
        exchange.sendResponseHeaders(response.status, response.body.length());
        exchange.getResponseBody().write(response.body.getBytes(UTF_8));
      }
    }
  }

  private Reply call(String operation, Response... responses) {
    script.addAll(List.of(responses));
    return client.call(new Request(operation, "k", operation.equals("read") ? null : "1", "n2"));
  }

  @ParameterizedTest
  @CsvSource({
    "write, REFUSED, FAIL",
    "write, UNKNOWN, INFO",
    "write, NOT_JSON, INFO",
    "write, NONE, INFO",
    "increment, REFUSED, FAIL",
    "read, UNKNOWN, FAIL",
    "read, NO_KEYSPACE, FAIL",
    "append, UNKNOWN, FAIL"
  })
  void onlyRefusalsAndFailedReadsAreDefinite(String operation, Response response, Event.Type type) {
    assertEquals(type, call(operation, response).type());
    assertEquals(1, tokens.size());
  }

  @Test
  void anIncrementIsRetriedOnOtherNodesWithTheSameIdempotencyKey() {
    Reply reply = call("increment", Response.NONE, Response.REFUSED, Response.SEVEN);
    assertEquals(Reply.ok("7", "", "; retried after NO_RESPONSE"), reply);
    assertEquals(List.of("n2", "n3", "n1"), nodes);
    assertEquals(1, keys.stream().distinct().count());
    assertEquals(Reply.ok("7", "", ""), call("increment", Response.SEVEN));
    assertNotEquals(keys.get(0), keys.get(3));
  }

  @Test
  void refusedRetriesLeaveTheOutcomeUnknown() {
    Reply reply =
        call("increment", Response.UNKNOWN, Response.REFUSED, Response.REFUSED, Response.REFUSED);
    assertEquals(Event.Type.INFO, reply.type());
  }

  @Test
  void eachRequestCarriesTheLastTokenReceived() {
    List.of(Response.SEVEN, Response.REFUSED, Response.SEVEN, Response.SEVEN)
        .forEach(response -> call("write", response));
    assertEquals(List.of("", "t1", "t1", "t3"), tokens);
  }
}
