package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.admin.Checkpoints;
import io.capstan.server.cluster.admin.Pauses;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.Node;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.ReadCheckpointResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.Store;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The adapter that gives consistent checkpoints to release 2's backup tool, which does not pause
 * transactions (protocols/transactions.md R24). Other callers' requests go straight to the store.
 * Thread-safe.
 *
 * <p>That tool copies one node after another, and its requests have only the metadata epoch in
 * common. The first node that it asks ends this epoch, claims it, and runs its only {@link
 * CheckpointRound}. A backup that starts later reads a later epoch, and so never gets outdated
 * checkpoints.
 */
public final class Release2Backups implements Checkpoints, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Release2Backups.class);

  private final String self;
  private final StoreCheckpoints store;
  private final SharedCheckpoints shared;
  private final EpochClaim claim;
  private final MembershipView cluster;
  private final MetadataGroup metadata;
  private final PeerClient peers;
  private final Pauses pauses;
  private final Executor blocking;
  private final Timers timers;
  private final RandomGenerator random;

  /** The rounds in progress by epoch. Each yields the reason to report if this node is left out. */
  private final Map<Long, CompletionStage<String>> rounds = new ConcurrentHashMap<>();

  /** The epochs whose checkpoints were read here since their leases were last renewed. */
  private final Set<Long> inUse = ConcurrentHashMap.newKeySet();

  public Release2Backups(
      String self,
      StoreCheckpoints store,
      MembershipView cluster,
      MetadataGroup metadata,
      PeerClient peers,
      Pauses pauses,
      Executor blocking,
      Ticker ticker,
      Timers timers,
      RandomGenerator random) {
    this.self = self;
    this.store = store;
    this.shared = new SharedCheckpoints(store, ticker);
    this.claim = new EpochClaim(cluster, timers);
    this.cluster = cluster;
    this.metadata = metadata;
    this.peers = peers;
    this.pauses = pauses;
    this.blocking = blocking;
    this.timers = timers;
    this.random = random;
  }

  @Override
  public CompletionStage<BeginCheckpointResponse> begin(BeginCheckpointRequest request) {
    if (request.getPauses() || request.getStore() != Store.STORE_STRONG) {
      return CompletableFuture.completedFuture(store.begin(request));
    }
    ClusterState known = cluster.get();
    return request.getEpoch() > known.epoch()
        ? metadata.latest().thenComposeAsync(state -> begin(request, state), blocking)
        : begin(request, known);
  }

  private CompletionStage<BeginCheckpointResponse> begin(
      BeginCheckpointRequest request, ClusterState state) {
    if (state.layout().hasChanged()) {
      throw refusalAfterSplit();
    }
    if (!state.supports(Feature.TRANSACTIONS) || state.shards().size() == 1) {
      return CompletableFuture.completedFuture(
          withoutPause(request, "the cluster changed during the backup"));
    }
    if (state.shards().stream().map(Shard::getId).allMatch(request.getShardsList()::contains)) {
      // The backup gets all shards from this node or none, so nothing has to be shared.
      return round(state, 0)
          .run(List.of(self))
          .thenApply(taken -> Objects.requireNonNull(taken.get(self)));
    }
    return shared
        .find(request)
        .map(CompletableFuture::completedStage)
        .orElseGet(() -> afterRound(request, state));
  }

  private CompletionStage<BeginCheckpointResponse> afterRound(
      BeginCheckpointRequest request, ClusterState state) {
    CompletionStage<String> round =
        rounds.computeIfAbsent(request.getEpoch(), epoch -> runIfFirst(state, epoch));
    return round
        .whenComplete((reason, failure) -> rounds.remove(request.getEpoch(), round))
        .thenApplyAsync(
            reason -> shared.find(request).orElseGet(() -> withoutPause(request, reason)),
            blocking);
  }

  /** Runs the epoch's round unless a member refuses the claim. Fails if one could start later. */
  private CompletionStage<String> runIfFirst(ClusterState state, long epoch) {
    return endEpoch(state, epoch)
        .thenCompose(ended -> claim.request(state, epoch, (node, step) -> send(node, epoch, step)))
        .exceptionally(failure -> {
          throw unavailable(reason(failure));
        })
        .thenCompose(granted ->
            granted
                ? takeAndKeep(state, epoch)
                : CompletableFuture.completedFuture(
                    "this node missed or lost it, or an upgrade is unfinished and a node is down or runs release 3"));
  }

  private CompletionStage<?> endEpoch(ClusterState state, long epoch) {
    if (epoch > state.epoch()) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the request has epoch %d, but the cluster is in epoch %d"
              .formatted(epoch, state.epoch()));
    }
    // An empty plan changes only the epoch, and is refused if the epoch has already ended.
    var advance = MetadataCommand.newBuilder();
    advance.getChangeShardsBuilder().getPlanBuilder().setEpoch(epoch);
    return metadata
        .propose(advance.build())
        .handle((done, failure) -> {
          if (failure != null && CapstanException.from(failure).failure() != Failure.EPOCH_STALE) {
            throw CapstanException.from(failure);
          }
          return true;
        });
  }

  private CompletionStage<String> takeAndKeep(ClusterState state, long epoch) {
    return round(state, epoch)
        .run(holders(state))
        .thenCompose(taken -> keep(epoch, taken))
        .handle((kept, failure) -> failure == null ? "this node was not ready" : reason(failure));
  }

  private static String reason(Throwable failure) {
    return CapstanException.from(failure).error().getMessage();
  }

  private CompletionStage<Void> keep(long epoch, Map<String, BeginCheckpointResponse> taken) {
    return CompletableFuture.allOf(
        taken.entrySet().stream()
            .map(each ->
                send(
                    each.getKey(),
                    epoch,
                    ShareCheckpointRequest.newBuilder().setKeep(each.getValue())))
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  private CheckpointRound round(ClusterState state, long epoch) {
    Set<Integer> shards = state.shards().stream().map(Shard::getId).collect(Collectors.toSet());
    return new CheckpointRound(
        shards, (node, step) -> send(node, epoch, step), pauses, timers, random);
  }

  private static List<String> holders(ClusterState state) {
    return state.shards().stream()
        .flatMap(shard -> shard.getReplicasList().stream())
        .distinct()
        .toList();
  }

  private CompletionStage<BeginCheckpointResponse> send(
      String node, long epoch, ShareCheckpointRequest.Builder step) {
    var request = step.setClusterId(cluster.get().clusterId()).setEpoch(epoch).build();
    return node.equals(self) ? answer(request) : peers.shareCheckpoint(node, request);
  }

  /** Executes a step of any node's round. Never blocks. */
  public CompletionStage<BeginCheckpointResponse> answer(ShareCheckpointRequest request) {
    return CompletableFuture.supplyAsync(() -> shared.answer(request), blocking);
  }

  /**
   * Takes a checkpoint of shards that have never taken part in a write across shards. The second
   * check covers all entries in the checkpoint.
   */
  private BeginCheckpointResponse withoutPause(BeginCheckpointRequest request, String reason) {
    requireIndependent(request, reason);
    shared.refuseRounds(Math.min(request.getEpoch(), cluster.get().epoch()));
    BeginCheckpointResponse response = store.begin(request);
    try {
      requireIndependent(request, reason);
      return response;
    } catch (CapstanException e) {
      store.end(response.getCheckpoint());
      throw e;
    }
  }

  private void requireIndependent(BeginCheckpointRequest request, String reason) {
    ClusterState state = cluster.get();
    if (state.layout().hasChanged()) {
      throw refusalAfterSplit();
    }
    if (state.shards().stream()
        .map(Shard::getId)
        .filter(request.getShardsList()::contains)
        .anyMatch(store::dependsOnOtherShards)) {
      throw unavailable(reason);
    }
  }

  private static CapstanException unavailable(String reason) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "no consistent checkpoint for this backup: %s; run the backup again, or use the kv of the nodes' release"
            .formatted(reason));
  }

  static CapstanException refusalAfterSplit() {
    return CapstanException.of(
        Failure.VERSION_UNSUPPORTED,
        "this kv cannot back up a cluster whose shards have been split or merged; use the kv of the nodes' release");
  }

  @Override
  public ReadCheckpointResponse read(ReadCheckpointRequest request) {
    shared.epochOf(request.getCheckpoint()).ifPresent(inUse::add);
    return store.read(request);
  }

  /** Releases a checkpoint unless it is shared, because a retry or another backup may need that. */
  @Override
  public void end(long checkpoint) {
    if (shared.epochOf(checkpoint).isEmpty()) {
      store.end(checkpoint);
    }
  }

  /**
   * Renews all nodes' leases for the backups that are reading here, and releases unused
   * checkpoints. Called periodically; may block.
   */
  public void endIdle() {
    for (long epoch : List.copyOf(inUse)) {
      inUse.remove(epoch);
      for (Node node : cluster.get().nodes()) {
        Futures.onCompletion(
            send(node.getId(), epoch, ShareCheckpointRequest.newBuilder().setRenew(true)),
            (done, failure) -> {
              if (failure != null) {
                LOG.debug("Cannot renew the checkpoints of {}", node.getId(), failure);
              }
            });
      }
    }
    shared.expire();
    store.endIdle();
  }

  public boolean hasOpen() {
    return store.hasOpen();
  }

  @Override
  public void close() {
    store.close();
  }
}
