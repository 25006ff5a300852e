package io.capstan.server.cluster.resharding;

import static io.capstan.server.cluster.resharding.Clusters.after;
import static io.capstan.server.cluster.resharding.Clusters.merge;
import static io.capstan.server.cluster.resharding.Clusters.rebalance;
import static io.capstan.server.cluster.resharding.Clusters.split;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.config.ShardPolicyConfig;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.ShardPolicyState;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardPolicyState.EarlierClients;
import io.capstan.v1.ShardUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** The policy and its task, with thresholds of 1,000 bytes and 1,000 requests per second. */
class ShardPolicyTest {
  private static final int WINDOW = 10;
  private static final ShardPolicyConfig CONFIG =
      new ShardPolicyConfig(1000, 1000, Duration.ofSeconds(WINDOW));

  private final List<ChangeShardsRequest> requests = new ArrayList<>();
  private ClusterState state = Clusters.of(3, 1, 1, 3);
  private ShardUsage usage = size(1001);
  private boolean leads = true;
  private boolean responds = true;
  private boolean ready = true;
  private long freeBytes = Long.MAX_VALUE;
  private Map<Integer, ShardUsage> usageOfShard = Map.of();
  private long nanos;
  private final ShardPolicyTask task =
      new ShardPolicyTask(
          CONFIG, () -> state, () -> leads, this::status, this::change, Runnable::run, () -> nanos);

  @Test
  void aLargeShardIsSplitAfterAWindowAndTheNextOneAfterAnother() {
    assertEquals(List.of(), run(WINDOW));
    assertEquals(List.of(split(0, 0)), run(1));
    assertEquals(List.of(), run(WINDOW));
    assertEquals(1, run(1).size());
  }

  @Test
  void sizeAddsAtMostFourShardsPerNodeOrOneIfEveryNodeHasAllRows() {
    assertEquals(2, run(20 * WINDOW).size());
    state = balanced(2, 2);
    assertEquals(6, run(20 * WINDOW).size());
  }

  @Test
  void sixNodesGetSixShardsOnce() {
    state = Clusters.of(6, 3, 1, 3);
    usage = size(126);
    assertEquals(List.of(), run(1));
    assertEquals("due in about 10 s: rebalancing to 6 shards to use all nodes", task.status());
    assertEquals(List.of(rebalance(6)), run(10 * WINDOW));
  }

  @Test
  void aSmallIdleClusterIsNotSplitAndSaysWhy() {
    state = Clusters.of(6, 3, 1, 3);
    usage = size(125);
    assertEquals(List.of(), run(3 * WINDOW));
    assertEquals(
        "no change is due; rebalancing to 6 shards waits until a shard exceeds 1 MiB or 125 requests per second",
        task.status());
    usage = load(Map.of(10, 1e6));
    assertEquals(List.of(), run(3 * WINDOW), "a hot key");
  }

  @Test
  void aChangeIsAnnouncedAWholeWindowAheadAfterAQuietPeriod() {
    state = Clusters.of(6, 3, 1, 3);
    usage = size(0);
    assertEquals(List.of(), run(3 * WINDOW));
    usage = load(Map.of(10, 130.0, 11, 130.0));
    for (int left = WINDOW; left > 0; left--) {
      assertEquals(List.of(), run(1));
      assertEquals(
          "due in about " + left + " s: rebalancing to 6 shards to use all nodes", task.status());
    }
    assertEquals(List.of(rebalance(6)), run(1));
  }

  @Test
  void aFewMoreNodesThanShardsCauseARebalanceOnlyIfOneHasNoReplica() {
    usage = size(126);
    state = after(Clusters.of(7, 1, 1, 3), rebalance(6));
    assertEquals(List.of(), run(2 * WINDOW));
    state = balanced(7, 6);
    assertEquals(List.of(rebalance(7)), run(2 * WINDOW));
  }

  @Test
  void pinnedKeyspacesCauseNoRebalance() {
    var pinned = Clusters.of(6, 3, 1, 3).metadata().toBuilder();
    pinned.getKeyspacesBuilder(0).setPinned(true);
    state = new ClusterState(pinned.build());
    usage = size(126);
    assertEquals(List.of(), run(2 * WINDOW));
  }

  @Test
  void aBusyShardIsSplitAtTheMedianOfItsLoadAndStaysSplitWhenIdle() {
    state = balanced(4, 4);
    usage = size(0);
    usageOfShard = Map.of(0, load(Map.of(10, 400.0, 11, 400.0, 12, 400.0, 60, 400.0)));
    assertEquals(List.of(split(0, 12)), run(WINDOW + 1));
    usageOfShard = Map.of();
    assertEquals(List.of(), run(3 * WINDOW));
  }

  @Test
  void loadCausesNoSplitWhereMoreShardsCannotHelp() {
    usage = load(Map.of(10, 4000.0, 11, 4000.0, 12, 4000.0));
    assertEquals(List.of(), run(2 * WINDOW), "every node has all rows");
    state = balanced(4, 4);
    assertEquals(List.of(), run(2 * WINDOW), "all nodes are equally busy");
    state = balanced(4, 8);
    usageOfShard = Map.of(0, usage);
    usage = size(0);
    assertEquals(List.of(), run(2 * WINDOW), "each node has two shards");
  }

  @Test
  void aHotSliceAndPinnedDataCauseNoSplit() {
    state = balanced(4, 4);
    usage = size(0);
    usageOfShard = Map.of(0, load(Map.of(10, 1e6, 11, 500.0)));
    assertEquals(List.of(), run(2 * WINDOW));
    usage = size(9000).toBuilder().setPinnedBytes(8500).setRequestRate(1e6).build();
    assertEquals(List.of(), run(2 * WINDOW));
  }

  @Test
  void anyInterruptionStartsANewWindow() {
    ClusterState quiet = state;
    var migrating = quiet.metadata().toBuilder().addMigrations(Migration.getDefaultInstance());
    for (Runnable interruption :
        List.<Runnable>of(
            () -> usage = size(999),
            () -> leads = false,
            () -> responds = false,
            () -> ready = false,
            () -> freeBytes = 999,
            () -> state = new ClusterState(migrating.build()))) {
      assertEquals(List.of(), run(WINDOW));
      interruption.run();
      assertEquals(List.of(), run(1));
      usage = size(1001);
      leads = true;
      responds = true;
      ready = true;
      freeBytes = Long.MAX_VALUE;
      state = quiet;
    }
    assertEquals(1, run(WINDOW + 1).size());
  }

  @Test
  void onlySmallAndIdleShardsAreMergedDownToOnePerNode() {
    state = after(Clusters.of(2, 1, 1, 3), rebalance(4));
    usage = size(125);
    assertEquals(List.of(), run(2 * WINDOW));
    usage = load(Map.of(10, 125.0));
    assertEquals(List.of(), run(2 * WINDOW));
    usage = size(124);
    assertEquals(List.of(merge(0, 1), merge(2, 3)), run(10 * WINDOW));
  }

  @Test
  void aRebalanceNeedsSpaceOnlyForTheRowsThatEachNodeReceives() {
    state = Clusters.of(6, 3, 1, 3);
    usage = size(700);
    freeBytes = 600;
    assertEquals(List.of(), run(2 * WINDOW));
    assertTrue(task.status().contains("600 bytes free"), task.status());
    freeBytes = 800;
    assertEquals(List.of(rebalance(6)), run(WINDOW + 1));
  }

  @Test
  void aLargeShardDoesNotPreventTheMergeOfSmallOnes() {
    state = after(state, rebalance(4));
    usage = size(10);
    usageOfShard = Map.of(0, size(900));
    freeBytes = 20;
    assertEquals(List.of(merge(1, 2)), run(WINDOW + 1));
  }

  @Test
  void aMovedReplicaCountsInFullOnItsNewNode() {
    ShardPlan plan = ShardPlanner.plan(Clusters.of(2, 1, 2, 1), rebalance(2));
    ShardUsage pinned = size(100).toBuilder().setPinnedBytes(60).build();
    assertEquals(Map.of("n2", 100L), plan.receivedBytes(Map.of(0, pinned, 1, pinned)));
  }

  @Test
  void anUnreportedShardIsNotMerged() {
    var samples = List.of(Map.of(0, size(0), 2, size(0)));
    assertEquals(
        Optional.empty(), new ShardPolicy(CONFIG, after(state, rebalance(4)), samples).decide());
  }

  @Test
  void nothingIsSplitAtTheShardLimit() {
    state = balanced(20, 64);
    assertEquals(List.of(), run(2 * WINDOW));
  }

  @Test
  void aPolicyThatIsOffOrSuspendedDoesNothingAndSaysWhy() {
    ShardPolicyState on = state.metadata().getShardPolicy();
    assertHeld(on.toBuilder().clear(), "an earlier release formed");
    assertHeld(on.toBuilder().setActivation(Activation.ACTIVATION_OFF), "turned the policy off");
    assertHeld(on.toBuilder().setActivation(Activation.ACTIVATION_MANUAL), "chose the shards");
    assertHeld(on.toBuilder().clearEarlierClients(), "may have clients");
    assertHeld(on.toBuilder().setEarlierClients(EarlierClients.EARLIER_CLIENTS_SEEN), "connected");
    responds = false;
    assertHeld(on.toBuilder().setEarlierClients(EarlierClients.EARLIER_CLIENTS_IGNORED), "node n1");
    responds = true;
    assertEquals(1, run(WINDOW + 1).size());
  }

  private void assertHeld(ShardPolicyState.Builder policy, String reason) {
    state = new ClusterState(state.metadata().toBuilder().setShardPolicy(policy).build());
    assertEquals(List.of(), run(2 * WINDOW));
    assertTrue(task.status().contains(reason), task.status());
  }

  /** Returns a rebalanced cluster with one replica per shard. */
  private static ClusterState balanced(int nodes, int shards) {
    return after(Clusters.of(nodes, 1, 1, 1), rebalance(shards));
  }

  private List<ChangeShardsRequest> run(int seconds) {
    requests.clear();
    for (int i = 0; i < seconds; i++) {
      nanos += 1_000_000_000L;
      task.run();
    }
    return requests;
  }

  private CompletionStage<GetNodeStatusResponse> status(String node) {
    var status =
        GetNodeStatusResponse.newBuilder()
            .setNodeId(node)
            .setReady(ready)
            .setDiskFreeBytes(freeBytes);
    state.shards().stream()
        .filter(shard -> shard.getReplicasList().contains(node))
        .forEach(shard ->
            status
                .addShardsBuilder()
                .setShard(shard.getId())
                .setUsage(usageOfShard.getOrDefault(shard.getId(), usage)));
    return responds
        ? CompletableFuture.completedFuture(status.build())
        : CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "down"));
  }

  private CompletionStage<ChangeShardsResponse> change(ChangeShardsRequest request) {
    requests.add(request);
    state = after(state, request);
    return CompletableFuture.completedFuture(ChangeShardsResponse.getDefaultInstance());
  }

  private static ShardUsage size(long bytes) {
    return ShardUsage.newBuilder().setLiveBytes(bytes).build();
  }

  private static ShardUsage load(Map<Integer, Double> slices) {
    return ShardUsage.newBuilder()
        .putAllSliceRates(slices)
        .setRequestRate(slices.values().stream().mapToDouble(rate -> rate).sum())
        .build();
  }
}
