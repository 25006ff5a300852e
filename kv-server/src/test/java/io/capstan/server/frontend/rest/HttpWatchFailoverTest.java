package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.frontend.rest.ApiClient.Watch;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.WatchRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Watches in a cluster of three nodes, one of which stops. */
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpWatchFailoverTest {
  @ParameterizedTest
  @ValueSource(strings = {"config", "eventual"})
  void aWatchOutlivesTheLeaderAndResumesAtAnotherNode(String keyspace, @TempDir Path directory)
      throws IOException {
    try (ThreeNodes cluster =
        ThreeNodes.serving(directory, "--http-api=true", "--timeout-drain=0")) {
      int leader = prepare(cluster);
      ApiClient watched = ApiClient.of(cluster.node(leader % 3 + 1));
      ApiClient other = ApiClient.of(cluster.node((leader + 1) % 3 + 1));
      String id;
      try (Watch watch = watched.watch(keyspace + "/watch")) {
        id = watch.next("ready").id();
        other.put(keyspace + "/keys/a", "").expect(200);
        assertEquals(List.of("a"), watch.next("change").keys());
        cluster.stop(leader);
        Await.until("a leader serves", () -> other.put("strong/keys/k", "").status() == 200);
        other.put(keyspace + "/keys/b", "").expect(200);
        assertEquals(List.of("b"), watch.next("change").keys());
      }
      try (Watch watch = other.watch(keyspace + "/watch", "Last-Event-ID", id)) {
        watch.next("ready");
        Set<String> keys = new HashSet<>();
        while (keys.size() < 2) {
          keys.addAll(watch.next("change").keys());
        }
        assertEquals(Set.of("a", "b"), keys);
      }
    }
  }

  @Test
  void aGrpcWatchOfAnEventualKeyspaceContinuesStartsAndResumesWithANodeDown(@TempDir Path directory)
      throws IOException {
    try (ThreeNodes cluster =
        ThreeNodes.serving(directory, "--http-api=true", "--timeout-drain=0")) {
      ApiClient api = ApiClient.of(cluster.node(2));
      var request = WatchRequest.newBuilder().setKeyspace("eventual");
      String start;
      try (GrpcWatch watch = new GrpcWatch(cluster.node(1), request)) {
        start = watch.bookmark();
        api.put("eventual/keys/a?quorum=all", "").expect(200);
        assertEquals(List.of("a"), watch.nextKeys());
        cluster.stop(3);
        try (GrpcWatch later = new GrpcWatch(cluster.node(2), request)) {
          api.put("eventual/keys/b?quorum=majority", "").expect(200);
          assertEquals(
              List.of("b"), watch.nextKeys(), "the other replicas' copies of a are dropped");
          assertEquals(List.of("b"), later.nextKeys());
        }
      }
      try (GrpcWatch watch = new GrpcWatch(cluster.node(2), request.setBookmark(start))) {
        assertEquals(List.of("a", "b"), watch.nextKeys());
      }
    }
  }

  /** Creates the keyspace and returns the number of the shard's leader. */
  private static int prepare(ThreeNodes cluster) throws IOException {
    ApiClient.createWithHistory(cluster.node(1), "config", 1000);
    for (int i = 1; i <= 3; i++) {
      ApiClient api = ApiClient.of(cluster.node(i));
      Await.until(
          "the keyspace is served", () -> api.get("config/keys?level=strong").status() == 200);
    }
    String receipt =
        ApiClient.of(cluster.node(1))
            .put("strong/keys/k", "")
            .expect(200)
            .header("Capstan-Receipt");
    return Integer.parseInt(OpenApi.parse(receipt).get("served_by").getAsString().substring(1));
  }
}
