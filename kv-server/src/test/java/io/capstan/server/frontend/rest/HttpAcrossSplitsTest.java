package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpAcrossSplitsTest {
  private static final List<String> KEYS = IntStream.range(10, 30).mapToObj(i -> "k" + i).toList();

  @Test
  void cursorsBatchGetsIdempotencyKeysAndWatchesSurvive(@TempDir Path directory)
      throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start("--http-api=true");
      ApiClient api = ApiClient.of(node);
      ApiClient.createWithHistory(node, "config", 1000);
      KEYS.forEach(key -> api.put("strong/keys/" + key, "old", "Idempotency-Key", key).expect(200));
      KEYS.forEach(key -> api.put("strong/keys/" + key, key).expect(200));
      var change = ChangeShardsRequest.newBuilder();
      readAcross(
          node, api, change.setSplit(ChangeShardsRequest.Split.getDefaultInstance()).build());
      readAcross(
          node, api, change.setMerge(ChangeShardsRequest.Merge.newBuilder().setOther(1)).build());
    }
  }

  private static void readAcross(TestNode node, ApiClient api, ChangeShardsRequest change)
      throws IOException {
    String cursor = api.get("strong/keys?limit=5").json().get("cursor").getAsString();
    try (ApiClient.Watch watch = api.watch("config/watch?prefix=h")) {
      watch.next("ready");
      var admin = node.admin();
      var unused = admin.changeShards(change);
      assertTrue(
          Poll.system()
              .until(
                  Duration.ofMinutes(1),
                  () ->
                      admin.getCluster(GetClusterRequest.getDefaultInstance()).getMigrationsCount()
                          == 0));
      api.put("config/keys/hello", "v").expect(200);
      assertEquals(List.of("hello"), watch.next("change").keys());
    }
    KEYS.forEach(key -> api.put("strong/keys/" + key, "old", "Idempotency-Key", key).expect(200));
    assertEquals(
        KEYS.subList(5, KEYS.size()),
        ApiClient.column(api.get("strong/keys?cursor=" + cursor).json(), "rows", "value"));
    String gets =
        KEYS.stream()
            .map("{'key':'%s'}"::formatted)
            .collect(Collectors.joining(",", "{'gets':[", "]}"));
    assertEquals(
        KEYS, ApiClient.column(api.batch("strong", gets).expect(200).json(), "rows", "value"));
  }
}
