package io.capstan.server.cluster.resharding;

import static io.capstan.server.cluster.resharding.Clusters.after;
import static io.capstan.server.cluster.resharding.Clusters.merge;
import static io.capstan.server.cluster.resharding.Clusters.rebalance;
import static io.capstan.server.cluster.resharding.Clusters.split;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.Duty;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Shard;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShardPlannerTest {
  private static final ClusterState ONE_SHARD = Clusters.of(6, 3, 1, 3);

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 6})
  void sixNodesGetThreeReplicasAndOneLeaderEach(int zones) {
    ChangeShardsResponse plan =
        ShardPlanner.plan(Clusters.of(6, zones, 1, 3), rebalance(0)).response();

    assertEquals(
        Collections.nCopies(6, 3L), List.copyOf(replicaCounts(plan.getShardsList()).values()));
    assertEquals(
        6, plan.getShardsList().stream().map(shard -> shard.getReplicas(0)).distinct().count());
    assertEquals(List.of(), plan.getMovesList());
    assertEquals(5, plan.getMigrationsList().size());
  }

  @Test
  void aRebalanceMovesOnlyTheReplicasThatEvenOutTheNodes() {
    ChangeShardsResponse plan = ShardPlanner.plan(Clusters.of(6, 3, 6, 3), rebalance(0)).response();

    assertEquals(List.of(), plan.getMigrationsList());
    assertEquals(9, plan.getMovesList().size());
    assertEquals(
        Collections.nCopies(6, 3L), List.copyOf(replicaCounts(plan.getShardsList()).values()));
  }

  @Test
  void replicasFollowWeightsAndAvoidLeavingNodes() {
    var metadata = Clusters.of(3, 1, 1, 1).metadata().toBuilder();
    metadata.getNodesBuilder(1).setWeight(3);
    metadata.getNodesBuilder(2).setDuty(Duty.DUTY_LEAVES);

    ClusterState state = after(new ClusterState(metadata.build()), rebalance(8));

    assertEquals(Map.of("n1", 2L, "n2", 6L), replicaCounts(state.shards()));
  }

  @Test
  void aSplitCreatesTheNewShardOnTheEmptiestNodes() {
    Shard created = after(ONE_SHARD, split(0, 0)).shard(1);

    assertEquals(SliceRanges.between(128, 256), SliceRanges.of(created));
    assertEquals(List.of("n4", "n5", "n6"), created.getReplicasList());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 6, 64})
  void returningToTheInitialCountRestoresTheInitialShards(int between) {
    ShardLayout layout =
        after(after(Clusters.of(3, 3, 3, 3), rebalance(between)), rebalance(3)).layout();

    assertEquals(layout.initialShards(), layout.shards());
  }

  @Test
  void invalidRequestsAreExplained() {
    ClusterState three = Clusters.of(3, 3, 3, 3);

    assertRefused(three, split(3, 0), "there is no shard 3");
    assertRefused(three, split(1, 86), "choose a slice from 87 to 170");
    assertRefused(after(three, split(0, 1)), split(0, 0), "a slice cannot be split");
    assertRefused(after(three, merge(1, 0)), split(1, 0), "shard 1 has no slices");
    assertRefused(three, merge(0, 2), "are not adjacent");
    assertRefused(three, merge(1, 1), "with itself");
    assertRefused(three, rebalance(65), "1 to 64 shards, not 65");
    assertRefused(after(three, rebalance(64)), split(0, 0), "at most 64 shards");
    assertRefused(three, ChangeShardsRequest.getDefaultInstance(), "must set one of");
  }

  @Test
  void theSourceAndTheNewShardNeedMajorities() {
    ShardPlan plan = ShardPlanner.plan(ONE_SHARD, split(0, 0));

    plan.requireMajorities(Set.of("n1", "n2", "n4", "n5"));
    assertRefused(
        () -> plan.requireMajorities(Set.of("n1", "n4", "n5")), "shard 0 would have no majority");
    assertRefused(
        () -> plan.requireMajorities(Set.of("n1", "n2", "n4")), "shard 1 would have no majority");
  }

  @Test
  void aRebalanceEvensOutAnyLayoutAndIsThenANoOp() {
    for (int seed = 0; seed < 60; seed++) {
      Random random = new Random(seed);
      int zones = 1 + random.nextInt(3);
      ClusterState state =
          Clusters.of(
              zones * (1 + random.nextInt(4)),
              zones,
              1 + random.nextInt(8),
              1 + 2 * random.nextInt(3));
      for (int round = 0; round < 3; round++) {
        int count = 1 + random.nextInt(random.nextInt(4) == 0 ? 64 : 10);
        state = checkRebalance(scramble(state, random), count, "seed " + seed);
      }
    }
  }

  private static ClusterState checkRebalance(ClusterState before, int count, String seed) {
    ClusterState state = after(before, rebalance(count));
    List<Shard> shards = withSlices(state);
    assertEquals(count, shards.size(), seed);
    assertTrue(
        shards.stream().allMatch(shard -> Math.abs(shard.getSlices() - 256.0 / count) < 1), seed);
    assertEquals(
        Math.max(0, count - before.shards().size()), state.nextShard() - before.nextShard(), seed);
    double share = (double) count * shards.get(0).getReplicasCount() / state.nodes().size();
    assertTrue(
        replicaCounts(shards).values().stream()
            .allMatch(replicas -> Math.abs(replicas - share) < 1),
        seed);
    assertTrue(
        ShardPlanner.plan(before, rebalance(count)).change().getMigrationsList().stream()
            .allMatch(each ->
                SliceRanges.contains(
                    SliceRanges.of(state.shard(each.getTarget())), each.getSlices())),
        seed);
    ShardPlan again = ShardPlanner.plan(state, rebalance(count));
    assertEquals(Optional.empty(), again.moveCommand(), seed);
    assertEquals(Optional.empty(), again.migrateCommand(1), seed);
    return state;
  }

  private static ClusterState scramble(ClusterState start, Random random) {
    ClusterState state = start;
    for (int step = random.nextInt(8); step > 0; step--) {
      List<Shard> shards = withSlices(state);
      int i = random.nextInt(shards.size());
      Shard shard = shards.get(i);
      if (i > 0 && random.nextBoolean()) {
        state = after(state, merge(shard.getId(), shards.get(i - 1).getId()));
      } else if (shard.getSlices() > 1 && shards.size() < ShardLayout.SHARDS_MAX) {
        state =
            after(
                state,
                split(
                    shard.getId(),
                    shard.getFirstSlice() + 1 + random.nextInt(shard.getSlices() - 1)));
      }
    }
    return state;
  }

  private static List<Shard> withSlices(ClusterState state) {
    return state.layout().parts(Keyspace.getDefaultInstance()).stream()
        .map(ShardLayout.Part::shard)
        .toList();
  }

  private static Map<String, Long> replicaCounts(List<Shard> shards) {
    return shards.stream()
        .flatMap(shard -> shard.getReplicasList().stream())
        .collect(Collectors.groupingBy(node -> node, Collectors.counting()));
  }

  private static void assertRefused(
      ClusterState state, ChangeShardsRequest request, String message) {
    assertRefused(() -> ShardPlanner.plan(state, request), message);
  }

  private static void assertRefused(Runnable call, String message) {
    String actual = assertThrows(CapstanException.class, call::run).error().getMessage();
    assertTrue(actual.contains(message), actual);
  }
}
