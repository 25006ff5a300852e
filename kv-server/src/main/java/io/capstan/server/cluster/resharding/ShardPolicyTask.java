package io.capstan.server.cluster.resharding;

import io.capstan.error.CapstanException;
import io.capstan.ring.ShardUsages;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.ShardPolicyConfig;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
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
 * <p>A decision needs an unbroken window of samples. Any of the {@link PolicyHolds}, or a change of
 * the shards, members or leader, starts a new window, which provides the cooldown without stored
 * state.
 *
 * <p>Thread safety: {@link #run} is called by one thread at a time, and rounds do not overlap.
 */
public final class ShardPolicyTask {
  private static final Logger LOG = LoggerFactory.getLogger(ShardPolicyTask.class);
  private static final int INTERVALS_PER_WINDOW = 10;
  private static final String FIRST_SAMPLE = "waiting for the first sample of the shards";

  private final ShardPolicyConfig config;
  private final Supplier<ClusterState> cluster;
  private final BooleanSupplier leadsMetadata;
  private final Function<String, CompletionStage<GetNodeStatusResponse>> statusOfNode;
  private final Function<ChangeShardsRequest, CompletionStage<ChangeShardsResponse>> changes;
  private final Executor workers;
  private final Ticker ticker;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile String lastRound = FIRST_SAMPLE;

  // Used only while busy.
  private final Deque<Map<Integer, ShardUsage>> samples = new ArrayDeque<>();
  private List<Shard> sampledShards = List.of();
  private List<Node> sampledNodes = List.of();
  private long lastRoundNanos;

  public ShardPolicyTask(
      ShardPolicyConfig config,
      Supplier<ClusterState> cluster,
      BooleanSupplier leadsMetadata,
      Function<String, CompletionStage<GetNodeStatusResponse>> statusOfNode,
      Function<ChangeShardsRequest, CompletionStage<ChangeShardsResponse>> changes,
      Executor workers,
      Ticker ticker) {
    this.config = config;
    this.cluster = cluster;
    this.leadsMetadata = leadsMetadata;
    this.statusOfNode = statusOfNode;
    this.changes = changes;
    this.workers = workers;
    this.ticker = ticker;
    this.lastRoundNanos = ticker.nanos();
  }

  /** Returns why the policy is or is not acting, or an empty string if another node runs it. */
  public String status() {
    return leadsMetadata.getAsBoolean()
        ? PolicyHolds.ofCluster(cluster.get()).orElse(lastRound)
        : "";
  }

  /** Takes a sample and starts a change if either is due. Called periodically; never blocks. */
  public void run() {
    if (!busy.compareAndSet(false, true)) {
      return;
    }
    Futures.onCompletion(
        CompletableFuture.completedFuture(cluster.get()).thenCompose(this::round),
        (done, failure) -> {
          if (failure != null) {
            restartWindow("the last change failed: " + CapstanException.from(failure).getMessage());
            LOG.info("Shard policy: {}", lastRound);
          }
          busy.set(false);
        });
  }

  private void restartWindow(String reason) {
    samples.clear();
    lastRound = reason;
  }

  private CompletionStage<Void> round(ClusterState state) {
    boolean mayAct = leadsMetadata.getAsBoolean() && PolicyHolds.ofCluster(state).isEmpty();
    if (!mayAct || !state.shards().equals(sampledShards) || !state.nodes().equals(sampledNodes)) {
      restartWindow(FIRST_SAMPLE);
      sampledShards = state.shards();
      sampledNodes = state.nodes();
    }
    if (!mayAct || ticker.nanos() - lastRoundNanos < interval().toNanos()) {
      return CompletableFuture.completedFuture(null);
    }
    lastRoundNanos = ticker.nanos();
    return statuses(state)
        .thenComposeAsync(
            nodes ->
                evaluate(state, nodes)
                    .map(this::start)
                    .orElseGet(() -> CompletableFuture.completedFuture(null)),
            workers);
  }

  private Duration interval() {
    return config.window().dividedBy(INTERVALS_PER_WINDOW);
  }

  private CompletionStage<List<GetNodeStatusResponse>> statuses(ClusterState state) {
    List<CompletableFuture<GetNodeStatusResponse>> statuses =
        state.nodes().stream()
            .filter(state::holdsShare)
            .map(node -> statusOrNotReady(node.getId()))
            .toList();
    return CompletableFuture.allOf(statuses.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> statuses.stream().map(CompletableFuture::join).toList());
  }

  private CompletableFuture<GetNodeStatusResponse> statusOrNotReady(String node) {
    return statusOfNode
        .apply(node)
        .toCompletableFuture()
        .exceptionally(failure ->
            GetNodeStatusResponse.newBuilder()
                .setNodeId(node)
                .setNotReadyBecause("it does not respond")
                .build());
  }

  /** Adds a sample, updates the status, and returns the change to start now, if any. */
  private Optional<ShardPolicy.Decision> evaluate(
      ClusterState state, List<GetNodeStatusResponse> nodes) {
    if (samples.size() > INTERVALS_PER_WINDOW) {
      samples.removeFirst();
    }
    samples.addLast(ShardUsages.of(nodes));
    Optional<Due> due = nextChange(state);
    Optional<String> hold =
        PolicyHolds.ofNodes(nodes)
            .or(() ->
                due.map(next -> ShardPlanner.plan(state, next.decision().request()))
                    .flatMap(plan -> PolicyHolds.ofDisks(plan, nodes)));
    if (hold.isPresent()) {
      restartWindow(hold.get());
      return Optional.empty();
    }
    due.ifPresentOrElse(
        this::announce,
        () -> lastRound = new ShardPolicy(config, state, List.copyOf(samples)).reasonToWait());
    return due.filter(next -> next.left().isZero()).map(Due::decision);
  }

  /** A change that starts after {@code left} if its condition continues to hold. */
  private record Due(ShardPolicy.Decision decision, Duration left) {}

  /** Returns the change whose condition has held for the most samples, up to the latest. */
  private Optional<Due> nextChange(ClusterState state) {
    var all = List.copyOf(samples);
    for (int held = all.size(); held > 0; held--) {
      var decision =
          new ShardPolicy(config, state, all.subList(all.size() - held, all.size())).decide();
      if (decision.isPresent()) {
        return Optional.of(
            new Due(decision.get(), interval().multipliedBy(INTERVALS_PER_WINDOW + 1L - held)));
      }
    }
    return Optional.empty();
  }

  private void announce(Due due) {
    String change = due.decision().description();
    boolean isNew = !lastRound.endsWith(change);
    lastRound = "due in about %d s: %s".formatted(due.left().toSeconds(), change);
    if (isNew) {
      LOG.info("Shard policy: {}; to prevent it, run: kv admin shard policy off", lastRound);
    }
  }

  private CompletionStage<Void> start(ShardPolicy.Decision decision) {
    restartWindow(decision.description());
    return changes
        .apply(decision.request())
        .thenRun(() -> LOG.info("Shard policy: {}", decision.description()));
  }
}
