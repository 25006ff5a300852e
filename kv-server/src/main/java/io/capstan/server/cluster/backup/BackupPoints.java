package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.admin.SnapshotPoints;
import io.capstan.server.coordinator.snapshot.SnapshotCoordinator;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.apply.LogHolds;
import io.capstan.server.strong.apply.SideloadedFiles;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.v1.AdvanceCheckpointRequest;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.CutPosition;
import io.capstan.v1.Store;
import io.capstan.v1.TakeCutResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * A node's part in a backup of one instant (protocols/transactions.md R24). It takes snapshot
 * points, and rolls earlier checkpoints forward to them by replaying the shards' logs. Thread-safe.
 */
public final class BackupPoints implements SnapshotPoints {
  /** The time to take a snapshot point, and for a replica to reach one. */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final StoreCheckpoints store;
  private final SnapshotCoordinator snapshots;
  private final Supplier<ClusterState> cluster;
  private final IntFunction<Optional<RaftGroup>> shards;
  private final LogHolds holds;
  private final SideloadedFiles files;
  private final Ticker ticker;
  private final AtomicLong holders = new AtomicLong();

  /** The logs of the checkpoints that can be advanced, by checkpoint and shard. */
  private final Map<Long, Map<Integer, LogTail>> waiting = new ConcurrentHashMap<>();

  public BackupPoints(
      StoreCheckpoints store,
      SnapshotCoordinator snapshots,
      Supplier<ClusterState> cluster,
      IntFunction<Optional<RaftGroup>> shards,
      LogHolds holds,
      SideloadedFiles files,
      Ticker ticker) {
    this.store = store;
    this.snapshots = snapshots;
    this.cluster = cluster;
    this.shards = shards;
    this.holds = holds;
    this.files = files;
    this.ticker = ticker;
  }

  @Override
  public CompletionStage<TakeCutResponse> take() {
    ClusterState state = cluster.get();
    state.require(Feature.BACKUP_CUTS);
    return snapshots
        .positions(state.layout(), deadlineNanos())
        .thenApply(positions -> TakeCutResponse.newBuilder().addAllShards(positions).build());
  }

  @Override
  public BeginCheckpointResponse begin(BeginCheckpointRequest request) {
    if (request.getStore() != Store.STORE_STRONG) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "only a STRONG checkpoint can be advanced");
    }
    String holder = "backup " + holders.incrementAndGet(); // Node ids have no spaces.
    Map<Integer, LogTail> tails = holdLogs(request.getShardsList(), holder);
    Runnable releaseLogs = () -> tails.keySet().forEach(shard -> holds.release(shard, holder));
    try {
      BeginCheckpointResponse begun = store.begin(request);
      Map<Integer, LogTail> complete = new HashMap<>(tails);
      complete.keySet().retainAll(begun.getShardsList());
      complete.values().removeIf(tail -> !tail.replica().running());
      waiting.put(begun.getCheckpoint(), complete);
      store.whenEnded(
          begun.getCheckpoint(),
          () -> {
            waiting.remove(begun.getCheckpoint());
            releaseLogs.run();
          });
      return begun.toBuilder().clearShards().addAllShards(sorted(complete)).build();
    } catch (RuntimeException e) {
      releaseLogs.run();
      throw e;
    }
  }

  private Map<Integer, LogTail> holdLogs(List<Integer> wanted, String holder) {
    Map<Integer, LogTail> tails = new HashMap<>();
    for (int shard : wanted) {
      shards
          .apply(shard)
          .ifPresent(replica -> tails.put(shard, new LogTail(replica, replica.applied().index())));
    }
    tails.forEach((shard, tail) -> holds.hold(shard, holder, tail.start()));
    return tails;
  }

  @Override
  public BeginCheckpointResponse advance(AdvanceCheckpointRequest request) {
    Map<Integer, LogTail> tails = waiting.remove(request.getCheckpoint());
    if (tails == null) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has no such checkpoint to advance; start a new one");
    }
    return store
        .rewrite(request.getCheckpoint(), rows -> replay(rows, tails, request.getShardsList()))
        .addAllShards(sorted(tails))
        .build();
  }

  private void replay(RowStore rows, Map<Integer, LogTail> tails, List<CutPosition> point)
      throws IOException {
    if (!point.stream().map(CutPosition::getShard).sorted().toList().equals(sorted(tails))) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "give one position for each of the shards " + sorted(tails));
    }
    for (CutPosition position : point) {
      LogTail tail = Objects.requireNonNull(tails.get(position.getShard()));
      tail.await(position, deadlineNanos());
      tail.replay(rows, position, files);
    }
  }

  private static List<Integer> sorted(Map<Integer, LogTail> tails) {
    return tails.keySet().stream().sorted().toList();
  }

  private long deadlineNanos() {
    return ticker.nanos() + TIMEOUT.toNanos();
  }
}
