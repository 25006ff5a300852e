package io.capstan.server.strong.shard;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving side of snapshot transfers for STRONG shards. When a replica cannot catch up from
 * the log, this class fetches a snapshot from another node and restarts the replica from it
 * (raft-log.md R14).
 *
 * <p>The replica keeps voting during the transfer, and stops briefly while the snapshot is
 * installed. Thread-safe.
 */
public final class ShardRestore {
  private static final Logger LOG = LoggerFactory.getLogger(ShardRestore.class);

  private final String self;
  private final RaftHost host;
  private final ReplicaStates states;
  private final SnapshotFetcher fetcher;
  private final MetadataRestore metadata;
  private final Ticker ticker;
  private final Executor transferExecutor;

  /** The queued and running transfers, by shard. */
  private final Map<Integer, SnapshotTransfer> transfers = new ConcurrentHashMap<>();

  private final TransferFailures failures = new TransferFailures();
  private long bytesOfEndedTransfers; // Guarded by this.

  /**
   * Creates an idle instance.
   *
   * @param metadata restores the metadata group
   * @param transferExecutor runs one transfer at a time, and may be blocked
   */
  public ShardRestore(
      String self,
      RaftHost host,
      ReplicaStates states,
      SnapshotFetcher fetcher,
      MetadataRestore metadata,
      Ticker ticker,
      Executor transferExecutor) {
    this.self = self;
    this.host = host;
    this.states = states;
    this.fetcher = fetcher;
    this.metadata = metadata;
    this.ticker = ticker;
    this.transferExecutor = transferExecutor;
  }

  /**
   * Starts due transfers, renews their log holds, and removes expired files. Called periodically.
   */
  public void run(ClusterState state) {
    begin();
    fetcher.expire();
    for (SnapshotTransfer transfer : transfers.values()) {
      Shard shard = state.formed() ? state.layout().find(transfer.shard) : null;
      if (shard != null) {
        fetcher.holdLogs(
            transfer, shard.getReplicasList().stream().filter(id -> !id.equals(self)).toList());
      }
    }
  }

  /** Starts the snapshot transfers that replicas have requested. */
  public void begin() {
    for (RaftGroup group : host.groups()) {
      Optional<Integer> shard = states.shard(group.lineage());
      Optional<String> from =
          group
              .snapshotSource()
              .or(() ->
                  Optional.of(self).filter(unused -> group.isClosed() && host.hasSnapshot(group)))
              .or(() -> shard.flatMap(fetcher::interruptedRebuild));
      if (from.isEmpty()) {
        continue;
      }
      if (shard.isEmpty()) {
        metadata.begin(group, from.get());
      } else if (!failures.isBackingOff(shard.get(), from.get(), ticker.nanos())) {
        begin(group, shard.get(), from.get());
      }
    }
  }

  /** Returns true while a snapshot is being fetched, when the shard's log must not be truncated. */
  public boolean isCopying(int shard) {
    return fetcher.interruptedRebuild(shard).isPresent() || transfers.containsKey(shard);
  }

  /** Starts a snapshot transfer for one shard. Returns false if one is already in progress. */
  boolean begin(RaftGroup group, int shard, String from) {
    var transfer =
        new SnapshotTransfer(
            shard,
            from,
            group.snapshotSource().isEmpty(),
            () -> host.group(group.lineage()).isPresent());
    if (transfers.putIfAbsent(shard, transfer) != null) {
      return false;
    }
    transferExecutor.execute(() -> restore(group, transfer));
    return true;
  }

  /**
   * Starts replacing the local replica with a snapshot of another, regardless of the local log.
   *
   * @return the ID of the source node
   * @throws CapstanException if the transfer cannot start
   */
  public String rebuild(int shard, ClusterState state) {
    Shard placed =
        state.shards().stream()
            .filter(each -> each.getId() == shard && each.getReplicasList().contains(self))
            .findFirst()
            .orElseThrow(() ->
                CapstanException.of(
                    Failure.INVALID_ARGUMENT,
                    "node %s has no replica of shard %d".formatted(self, shard)));
    RaftGroup group =
        host.group(placed.getLineage())
            .orElseThrow(() ->
                CapstanException.of(
                    Failure.UNAVAILABLE, "shard " + shard + " is not open on node " + self));
    String leader = group.leaderNodeId();
    String from =
        Stream.concat(Stream.of(leader), placed.getReplicasList().stream())
            .filter(id -> !id.isEmpty() && !id.equals(self))
            .findFirst()
            .orElseThrow(() ->
                CapstanException.of(
                    Failure.UNAVAILABLE, "no other node has a replica of shard " + shard));
    if (!begin(group, shard, from)) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "shard " + shard + " is already being restored from a snapshot; see kv admin node list");
    }
    return from;
  }

  /** Starts replacing the shard's local replica, unless a transfer is already in progress. */
  void replace(Shard shard, String from) {
    host.group(shard.getLineage()).ifPresent(group -> begin(group, shard.getId(), from));
  }

  /** Returns the bytes received so far for each shard that is being restored. */
  public Map<Integer, Long> progress() {
    return transfers.values().stream()
        .collect(Collectors.toMap(each -> each.shard, SnapshotTransfer::receivedBytes, Math::max));
  }

  /** Returns the snapshot bytes received since the node started. */
  public synchronized long copiedBytes() {
    return bytesOfEndedTransfers
        + transfers.values().stream().mapToLong(SnapshotTransfer::receivedBytes).sum();
  }

  /** Returns why the shard's last transfer failed, or an empty string if it did not fail. */
  public String failure(int shard) {
    return failures.reason(shard);
  }

  /** Returns a reason if a shard placed on this node awaits a snapshot, and empty otherwise. */
  public Optional<String> notReady(ClusterState state) {
    return state.shards().stream()
        .filter(shard -> shard.getReplicasList().contains(self))
        .flatMap(shard -> notReady(shard).stream())
        .findFirst();
  }

  private Optional<String> notReady(Shard shard) {
    SnapshotTransfer transfer = transfers.get(shard.getId());
    if (transfer != null) {
      return Optional.of(
          "shard %d is receiving a snapshot from another node, %d MiB so far"
              .formatted(shard.getId(), transfer.receivedBytes() >> 20));
    }
    String failure = failure(shard.getId());
    return failure.isEmpty()
            || host.group(shard.getLineage()).flatMap(RaftGroup::snapshotSource).isEmpty()
        ? Optional.empty()
        : Optional.of(
            "shard %d needs a snapshot, whose transfer has failed and will be retried: %s"
                .formatted(shard.getId(), failure));
  }

  private void restore(RaftGroup group, SnapshotTransfer transfer) {
    int shard = transfer.shard;
    try {
      followLeader(group, transfer);
      LogPosition last = fetcher.fetch(transfer);
      host.install(group.lineage());
      failures.clear(shard);
      LOG.info(
          "Installed a snapshot of shard {} at log index {} from {}",
          shard,
          last.index(),
          transfer.from());
    } catch (IOException | RuntimeException e) {
      LOG.warn("Cannot restore shard {} from a snapshot of node {}", shard, transfer.from(), e);
      failures.add(shard, transfer.from(), String.valueOf(e.getMessage()), ticker.nanos());
      group.snapshotFailed();
    } finally {
      end(transfer);
    }
  }

  /** The leader that asked for a snapshot may have failed while the transfer was queued. */
  private void followLeader(RaftGroup group, SnapshotTransfer transfer) {
    String leader = group.leaderNodeId();
    boolean askedByLeader =
        !transfer.following && group.snapshotSource().equals(Optional.of(transfer.from()));
    if (askedByLeader && !leader.isEmpty() && !leader.equals(self)) {
      transfer.redirectTo(leader);
    }
  }

  private synchronized void end(SnapshotTransfer transfer) {
    bytesOfEndedTransfers += transfer.receivedBytes();
    transfers.remove(transfer.shard);
  }
}
