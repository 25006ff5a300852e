package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpWithNodesDownTest {
  @Test
  void keyspacesCrdtsAndRangeDeletionsWorkThroughAnyNode(@TempDir Path directory)
      throws IOException {
    try (ThreeNodes nodes = ThreeNodes.serving(directory, "--http-api=true")) {
      List<ApiClient> apis = Stream.of(1, 2, 3).map(nodes::node).map(ApiClient::of).toList();
      String carts = "{'mode':'eventual','siblings':true}";
      ApiClient.concurrently(10, i -> apis.get(i % 3).ensure("carts?timeout=30s", carts))
          .forEach(reply -> assertEquals(2, reply.status() / 100, reply::text));
      ApiClient.concurrently(
          100, i -> apis.get(i % 3).post("carts/counters/c?timeout=30s").expect(200));

      nodes.stop(3);
      ApiClient one = apis.get(0);
      ApiClient.concurrently(
          100,
          i ->
              apis.get(i % 2)
                  .post("carts/counters/c?timeout=30s", "Idempotency-Key", "id" + i / 2)
                  .expect(200));
      ApiClient.concurrently(
          100, i -> apis.get(i % 2).put("carts/sets/s?timeout=30s&element=" + i, "").expect(200));
      one.get("carts/counters/c").expect(200, "'value':150,");
      one.delete("carts/keys?prefix=s").expect(200, "'deleted':100,");
      apis.get(1).get("carts/sets/s").expect(200, "[]");

      nodes.stop(2);
      one.ensure("carts", carts).expect(200);
      int status = one.post("carts/counters/c?by=1000&timeout=1s").status();
      assertTrue(status == 503 || status == 504);
      one.post("carts/counters/c?quorum=one").expect(200);
      one.put("carts/maps/m?field=f&level=eventual&quorum=one", "v").expect(200);
      one.delete("carts/keys?prefix=m&quorum=one").expect(200, "'deleted':1,");

      nodes.start(2, 3);
      nodes.awaitReady(1, 2, 3);
      Await.until(
          "all replicas respond", () -> one.get("carts/counters/c?quorum=all").status() == 200);
      one.get("carts/counters/c").expect(200, status == 503 ? "'151'" : "'1151'");
    }
  }
}
