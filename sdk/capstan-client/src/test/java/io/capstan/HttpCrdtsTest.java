package io.capstan;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.client.merge.AsyncSets;
import io.capstan.server.testing.TestNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** CRDTs that the Java client and the HTTP API update in turn. */
@Tag("slow")
class HttpCrdtsTest {
  private static final byte[] KEY = {'k', 0, -1};
  private static final byte[] NAME = {'n'};

  private final HttpClient http = HttpClient.newHttpClient();

  @Test
  void eachSideSeesAndReplacesWhatTheOtherWrote(@TempDir Path directory) throws Exception {
    try (TestNode node = new TestNode(directory)) {
      node.start("--http-api=true");
      send(node, "PUT", "", "{\"mode\":\"eventual\",\"siblings\":true}");
      try (CapstanClient client = CapstanClient.builder().seeds(node.address).build()) {
        client.connect(Duration.ofMinutes(1));
        var rows = client.keyspace("carts").async();
        counters(node, new AsyncCounters(rows));
        sets(node, new AsyncSets(rows));
        maps(node, new AsyncMaps(rows));
      }
    }
  }

  private void counters(TestNode node, AsyncCounters counters) throws Exception {
    await(counters.add(KEY, 1));
    await(counters.add(KEY, 10, NAME));
    send(node, "POST", "/counters/k%00%FF?by=10", "", "Idempotency-Key", "n");
    send(node, "POST", "/counters/k%00%FF?by=100", "");
    assertEquals(111, await(counters.get(KEY)).value());
    await(counters.delete(KEY));
    send(node, "POST", "/counters/k%00%FF?by=2", "");
    assertEquals(2, await(counters.get(KEY)).value());
  }

  private void sets(TestNode node, AsyncSets sets) throws Exception {
    send(node, "PUT", "/sets/k%00%FF?element=n", "");
    assertTrue(await(sets.remove(KEY, NAME)));
    assertEquals("{\"elements\":[]}\n", send(node, "GET", "/sets/k%00%FF", ""));
    await(sets.add(KEY, NAME));
    send(node, "DELETE", "/sets/k%00%FF?element=n", "");
    assertFalse(await(sets.contains(KEY, NAME)));
  }

  private void maps(TestNode node, AsyncMaps maps) throws Exception {
    await(maps.put(KEY, NAME, NAME, Duration.ZERO));
    assertEquals("n", send(node, "GET", "/maps/k%00%FF?field=n", ""));
    send(node, "PUT", "/maps/k%00%FF?field=n", "h");
    assertArrayEquals(new byte[] {'h'}, await(maps.get(KEY, NAME)).value().orElseThrow().bytes());
  }

  private String send(TestNode node, String method, String path, String body, String... headers)
      throws Exception {
    var request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + node.adminPort + "/v1/keyspaces/carts" + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    var response =
        http.send(
            (headers.length == 0 ? request : request.headers(headers)).build(),
            HttpResponse.BodyHandlers.ofString());
    assertEquals(2, response.statusCode() / 100, response::body);
    return response.body();
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
