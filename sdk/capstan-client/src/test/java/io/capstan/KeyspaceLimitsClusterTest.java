package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeShardsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Keyspaces at three quarters of their size limits, on three nodes. */
@Tag("slow")
@Timeout(600)
class KeyspaceLimitsClusterTest {
  private static final List<String> NAMES = List.of("reports", "clicks");
  private static final Map<String, String> ROWS =
      IntStream.range(0, 150).boxed().collect(Collectors.toMap(i -> "k" + i, i -> "v".repeat(996)));

  private Capstan client;
  private CapstanClient operator;

  @Test
  void overwritesASplitAndAStoppedNodeDoNotTripTheLimitButGrowthDoes(@TempDir Path directory)
      throws IOException {
    try (ThreeNodes cluster = ThreeNodes.serving(directory, "--strong-shards=1");
        Capstan typed =
            Capstan.builder().seeds(cluster.addresses()).deadline(Await.LONGEST).build();
        CapstanClient raw =
            CapstanClient.builder().seeds(cluster.addresses()).deadline(Await.LONGEST).build()) {
      client = typed;
      operator = raw;
      client
          .keyspaces()
          .ensure(
              KeyspaceSpec.strong("reports").maxBytes(200_000),
              KeyspaceSpec.eventual("clicks").maxBytes(200_000),
              KeyspaceSpec.strong("probe").maxBytes(1));
      overwriteForTwoRounds();

      var split = ChangeShardsRequest.Split.newBuilder().setAtSlice(128);
      var unused =
          Await.result(
              operator
                  .admin()
                  .changeShards(ChangeShardsRequest.newBuilder().setSplit(split).build()));
      overwriteUntil("the split has ended", () -> view().shards().size() == 2);
      overwriteForTwoRounds();

      int stopped = metadataLeader(cluster);
      cluster.stop(stopped);
      overwriteForTwoRounds();
      cluster.start(stopped);
      cluster.awaitReady(stopped);

      NAMES.forEach(name -> client.keyspace(name).put("large", "v".repeat(100_000)));
      Await.untilPollingSlowly("both are full", () -> NAMES.stream().allMatch(this::isOver));
      cluster.stop(metadataLeader(cluster));
      for (String name : NAMES) {
        assertThrows(RefusedException.class, () -> client.keyspace(name).put("k", "v"));
        client.keyspace(name).delete("large");
      }
      Await.untilPollingSlowly("both have recovered", () -> NAMES.stream().noneMatch(this::isOver));
    }
  }

  /** Overwrites all rows while the metadata leader sets and clears the flag of a third keyspace. */
  private void overwriteForTwoRounds() {
    client.keyspace("probe").put("k", "v");
    overwriteUntil("the probe is full", () -> isOver("probe"));
    client.keyspace("probe").delete("k");
    overwriteUntil("the probe has recovered", () -> !isOver("probe"));
  }

  private void overwriteUntil(String what, BooleanSupplier condition) {
    Await.untilPollingSlowly(
        what,
        () -> {
          for (String name : NAMES) {
            assertEquals(Map.of(), client.keyspace(name).putAll(ROWS).failed());
            assertFalse(isOver(name), name);
          }
          return condition.getAsBoolean();
        });
  }

  /** Returns the number of the one node that reports how full the keyspaces are. */
  private static int metadataLeader(ThreeNodes cluster) {
    int[] leader = {0};
    Await.untilPollingSlowly(
        "a node reports the percentage",
        () -> {
          cluster.running().stream()
              .filter(n -> cluster.node(n).page("/metrics").body().contains("used_percent{"))
              .forEach(n -> leader[0] = n);
          return leader[0] != 0;
        });
    return leader[0];
  }

  private boolean isOver(String name) {
    return view().keyspace(name).orElseThrow().getOverLimit();
  }

  private ClusterView view() {
    return Await.result(operator.admin().latestCluster());
  }
}
