package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HttpRelayTest {
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<String> received = new CopyOnWriteArrayList<>();
  private final HttpServer node =
      HttpServer.create(new InetSocketAddress(InetAddress.getAllByName("127.0.0.1")[0], 0), 0);
  private final Relay relay = new Relay();

  HttpRelayTest() throws IOException {
    node.createContext(
        "/",
        exchange -> {
          byte[] body = exchange.getRequestBody().readAllBytes();
          received.add(exchange.getRequestHeaders().getFirst("Idempotency-Key"));
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    node.start();
  }

  @AfterEach
  void stop() {
    relay.close();
    node.stop(0);
  }

  @Test
  void aResponseIsLostAfterTheNodeGotTheRequestAndOnlyItsRetryCounts() throws Exception {
    HttpRelay http = droppingTheFirst(key -> key);
    String address = relay.listen(socket -> http.serve(socket, 1));
    http.begin("n2");
    assertThrows(IOException.class, () -> post(address, "a"));
    assertEquals("é", post(address, "b"));
    assertFalse(http.sawRetry());
    assertEquals("é", post(address, "a"));
    assertTrue(http.sawRetry());
    assertEquals(List.of("a", "b", "a"), received);
    assertEquals("n1", http.servedBy());
  }

  @Test
  void eachAttemptCanGetAnotherKey() throws Exception {
    HttpRelay http = droppingTheFirst(key -> key + received.size());
    String address = relay.listen(socket -> http.serve(socket, 0));
    assertThrows(IOException.class, () -> post(address, "a"));
    assertEquals("é", post(address, "a"));
    assertEquals(List.of("a0", "a1"), received);
  }

  private HttpRelay droppingTheFirst(UnaryOperator<String> keys) {
    String address = "127.0.0.1:" + node.getAddress().getPort();
    return new HttpRelay(
        relay, List.of("n1", "n2"), id -> address, () -> received.size() == 1, keys);
  }

  private String post(String address, String key) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + address + "/"))
            .header("idempotency-key", key)
            .POST(HttpRequest.BodyPublishers.ofString("é"))
            .build();
    return client.send(request, BodyHandlers.ofString(UTF_8)).body();
  }
}
