package io.capstan.server.sharding;

import static io.capstan.server.sharding.Clusters.after;
import static io.capstan.server.sharding.Clusters.merge;
import static io.capstan.server.sharding.Clusters.rebalance;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.config.ShardPolicyConfig;
import io.capstan.server.membership.ClusterState;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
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

  private final List<ChangeShardsRequest> requests = new ArrayList<>();
  private ClusterState state = Clusters.of(2, 1, 1, 1);
  private ShardUsage usage = size(1001);
  private boolean leads = true;
  private boolean responds = true;
  private long nanos;
  private ShardPolicyTask task = task(true);

  @Test
  void aLargeShardIsSplitAfterAWindowAndTheNextOneAfterAnother() {
    assertEquals(List.of(), run(WINDOW));
    assertEquals(List.of(split(0, 0)), run(1));
    assertEquals(List.of(), run(WINDOW));
    assertEquals(1, run(1).size());
  }

  @Test
  void aBusyShardIsSplitAtTheMedianOfItsLoad() {
    usage = load(Map.of(10, 400.0, 11, 400.0, 12, 400.0, 200, 400.0));
    assertEquals(List.of(split(0, 12)), run(WINDOW + 1));
  }

  @Test
  void loadAddsAtMostTwoShardsPerNode() {
    state = after(state, rebalance(4));
    usage = load(Map.of(10, 4000.0, 11, 4000.0));
    assertEquals(List.of(), run(2 * WINDOW));
  }

  @Test
  void aHotSliceAndPinnedDataCauseNoSplit() {
    usage = load(Map.of(10, 1e6, 11, 500.0));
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
            () -> state = new ClusterState(migrating.build()))) {
      assertEquals(List.of(), run(WINDOW));
      interruption.run();
      assertEquals(List.of(), run(1));
      usage = size(1001);
      leads = true;
      responds = true;
      state = quiet;
    }
    assertEquals(1, run(WINDOW + 1).size());
  }

  @Test
  void onlySmallAndIdleShardsAreMergedDownToOnePerNode() {
    state = after(state, rebalance(4));
    usage = size(125);
    assertEquals(List.of(), run(2 * WINDOW));
    usage = load(Map.of(10, 125.0));
    assertEquals(List.of(), run(2 * WINDOW));
    usage = size(124);
    assertEquals(List.of(merge(0, 1), merge(2, 3)), run(10 * WINDOW));
  }

  @Test
  void anUnreportedShardIsNotMerged() {
    var samples = List.of(Map.of(0, size(0), 2, size(0)));
    assertEquals(
        Optional.empty(),
        new ShardPolicy(config(true), after(state, rebalance(3)), samples).decide());
  }

  @Test
  void nothingIsSplitAtTheShardLimitOrWithoutOptingIn() {
    task = task(false);
    assertEquals(List.of(), run(2 * WINDOW));
    task = task(true);
    state = after(state, rebalance(64));
    assertEquals(List.of(), run(2 * WINDOW));
  }

  private List<ChangeShardsRequest> run(int seconds) {
    requests.clear();
    for (int i = 0; i < seconds; i++) {
      nanos += 1_000_000_000L;
      task.run();
    }
    return requests;
  }

  private static ShardPolicyConfig config(boolean enabled) {
    return new ShardPolicyConfig(enabled, 1000, 1000, Duration.ofSeconds(WINDOW));
  }

  private ShardPolicyTask task(boolean enabled) {
    return new ShardPolicyTask(
        config(enabled), () -> state, () -> leads, this::status, this::change, () -> nanos);
  }

  private CompletionStage<GetNodeStatusResponse> status(String node) {
    var status = GetNodeStatusResponse.newBuilder();
    state.shards().stream()
        .filter(shard -> shard.getReplicasList().contains(node))
        .forEach(shard -> status.addShardsBuilder().setShard(shard.getId()).setUsage(usage));
    return responds
        ? CompletableFuture.completedFuture(status.build())
        : CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "down"));
  }

  private CompletionStage<ChangeShardsResponse> change(ChangeShardsRequest request) {
    requests.add(request);
    state = after(state, request);
    return CompletableFuture.completedFuture(ChangeShardsResponse.getDefaultInstance());
  }

  private static ChangeShardsRequest split(int shard, int at) {
    return Clusters.split(shard, at);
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
