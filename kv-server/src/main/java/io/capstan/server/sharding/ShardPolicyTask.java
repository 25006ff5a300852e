package io.capstan.server.sharding;

import io.capstan.error.CapstanException;
import io.capstan.ring.ShardUsages;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.ShardPolicyConfig;
import io.capstan.server.membership.ClusterState;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that samples the usage of all shards and applies the {@link ShardPolicy}. It acts only
 * on the leader of the metadata group.
 *
 * <p>A decision needs an unbroken window of samples. A migration, a replica move, an unresponsive
 * node or a change of leader starts a new window, which provides the cooldown without stored state.
 *
 * <p>Thread safety: {@link #run} is called by one thread at a time, and rounds do not overlap.
 */
public final class ShardPolicyTask {
  private static final Logger LOG = LoggerFactory.getLogger(ShardPolicyTask.class);
  private static final int INTERVALS_PER_WINDOW = 10;

  private final ShardPolicyConfig config;
  private final Supplier<ClusterState> cluster;
  private final BooleanSupplier leadsMetadata;
  private final Function<String, CompletionStage<GetNodeStatusResponse>> statusOfNode;
  private final Function<ChangeShardsRequest, CompletionStage<ChangeShardsResponse>> changes;
  private final Ticker ticker;
  private final AtomicBoolean busy = new AtomicBoolean();

  // Used only while busy.
  private final Deque<Map<Integer, ShardUsage>> samples = new ArrayDeque<>();
  private List<Shard> sampledShards = List.of();
  private long lastRoundNanos;

  public ShardPolicyTask(
      ShardPolicyConfig config,
      Supplier<ClusterState> cluster,
      BooleanSupplier leadsMetadata,
      Function<String, CompletionStage<GetNodeStatusResponse>> statusOfNode,
      Function<ChangeShardsRequest, CompletionStage<ChangeShardsResponse>> changes,
      Ticker ticker) {
    this.config = config;
    this.cluster = cluster;
    this.leadsMetadata = leadsMetadata;
    this.statusOfNode = statusOfNode;
    this.changes = changes;
    this.ticker = ticker;
    this.lastRoundNanos = ticker.nanos();
  }

  /** Takes a sample and starts a change if either is due. Called periodically; never blocks. */
  public void run() {
    if (!config.enabled() || !busy.compareAndSet(false, true)) {
      return;
    }
    var unused =
        CompletableFuture.completedFuture(cluster.get())
            .thenCompose(this::round)
            .whenComplete(
                (done, failure) -> {
                  if (failure != null) {
                    samples.clear();
                    LOG.info(
                        "The shard policy cannot act now: {}",
                        CapstanException.from(failure).getMessage());
                  }
                  busy.set(false);
                });
  }

  private CompletionStage<Void> round(ClusterState state) {
    boolean mayAct =
        state.hasFormat9()
            && leadsMetadata.getAsBoolean()
            && state.migrations().isEmpty()
            && state.movesLeft() == 0;
    if (!mayAct || !state.shards().equals(sampledShards)) {
      samples.clear();
      sampledShards = state.shards();
    }
    long interval = config.window().toNanos() / INTERVALS_PER_WINDOW;
    if (!mayAct || ticker.nanos() - lastRoundNanos < interval) {
      return CompletableFuture.completedFuture(null);
    }
    lastRoundNanos = ticker.nanos();
    return sample(state).thenCompose(sample -> act(state, sample));
  }

  private CompletionStage<Map<Integer, ShardUsage>> sample(ClusterState state) {
    List<CompletableFuture<GetNodeStatusResponse>> statuses =
        state.shards().stream()
            .flatMap(shard -> shard.getReplicasList().stream())
            .distinct()
            .map(node -> statusOfNode.apply(node).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(statuses.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> ShardUsages.of(statuses.stream().map(CompletableFuture::join).toList()));
  }

  private CompletionStage<Void> act(ClusterState state, Map<Integer, ShardUsage> sample) {
    samples.addLast(sample);
    if (samples.size() <= INTERVALS_PER_WINDOW) {
      return CompletableFuture.completedFuture(null);
    }
    Optional<ShardPolicy.Decision> decision =
        new ShardPolicy(config, state, List.copyOf(samples)).decide();
    samples.removeFirst();
    if (decision.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    samples.clear();
    return changes
        .apply(decision.get().request())
        .thenRun(() -> LOG.info("{}", decision.get().description()));
  }
}
