package io.capstan.server.strong.shard;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.CopyShardRequest;
import io.capstan.peer.v1.CopyShardResponse;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.node.scheduling.WorkerLagProbe;
import io.capstan.server.strong.log.LogPosition;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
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

  /** Rate limit that leaves disk and network bandwidth for client requests. */
  private static final long BYTES_PER_SECOND = 64 << 20;

  private static final int ATTEMPTS = 20;
  private static final Duration PAUSE = Duration.ofMillis(500);

  /** Maximum time that one snapshot chunk yields to client requests. */
  private static final Duration YIELD_MAX = Duration.ofMillis(250);

  /** After this time a transfer stops yielding, because the source retains a growing log for it. */
  private static final long YIELD_PERIOD_NANOS = Duration.ofMinutes(5).toNanos();

  private final String self;
  private final String clusterId;
  private final RaftHost host;
  private final ReplicaStates states;
  private final StagedSnapshots snapshots;
  private final MetadataRestore metadata;
  private final PeerClient peers;
  private final BooleanSupplier diskHasRoom;
  private final WorkerLagProbe lagProbe;
  private final Ticker ticker;
  private final Executor transferExecutor;

  /** Bytes received so far, by shard. Includes queued transfers. */
  private final Map<Integer, Long> receivedBytes = new ConcurrentHashMap<>();

  private final LongAdder copiedBytes = new LongAdder();
  private final TransferFailures failures = new TransferFailures();

  /**
   * Creates an idle instance.
   *
   * @param metadata restores the metadata group
   * @param transferExecutor runs one transfer at a time, and may be blocked
   */
  public ShardRestore(
      String self,
      String clusterId,
      RaftHost host,
      ReplicaStates states,
      StagedSnapshots snapshots,
      MetadataRestore metadata,
      PeerClient peers,
      BooleanSupplier diskHasRoom,
      WorkerLagProbe lagProbe,
      Ticker ticker,
      Executor transferExecutor) {
    this.self = self;
    this.clusterId = clusterId;
    this.host = host;
    this.states = states;
    this.snapshots = snapshots;
    this.metadata = metadata;
    this.peers = peers;
    this.diskHasRoom = diskHasRoom;
    this.lagProbe = lagProbe;
    this.ticker = ticker;
    this.transferExecutor = transferExecutor;
  }

  /** Starts the snapshot transfers that replicas have requested. Called periodically. */
  public void begin() {
    for (RaftGroup group : host.groups()) {
      Optional<Integer> shard = states.shard(group.lineage());
      Optional<String> from =
          group
              .snapshotSource()
              .or(
                  () ->
                      group.isClosed() && host.hasSnapshot(group)
                          ? Optional.of(self)
                          : Optional.empty());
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
  boolean isCopying(int shard) {
    return receivedBytes.containsKey(shard);
  }

  /** Starts a snapshot transfer for one shard. Returns false if one is already in progress. */
  boolean begin(RaftGroup group, int shard, String from) {
    if (receivedBytes.putIfAbsent(shard, 0L) != null) {
      return false;
    }
    transferExecutor.execute(() -> restore(group, shard, from));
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
            .orElseThrow(
                () ->
                    CapstanException.of(
                        Failure.INVALID_ARGUMENT,
                        "node %s has no replica of shard %d".formatted(self, shard)));
    RaftGroup group =
        host.group(placed.getLineage())
            .orElseThrow(
                () ->
                    CapstanException.of(
                        Failure.UNAVAILABLE, "shard " + shard + " is not open on node " + self));
    String leader = group.leaderNodeId();
    String from =
        Stream.concat(Stream.of(leader), placed.getReplicasList().stream())
            .filter(id -> !id.isEmpty() && !id.equals(self))
            .findFirst()
            .orElseThrow(
                () ->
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
    return Map.copyOf(receivedBytes);
  }

  /** Returns the snapshot bytes received since the node started. */
  public long copiedBytes() {
    return copiedBytes.sum();
  }

  /** Returns why the shard's last transfer failed, or an empty string if it did not fail. */
  public String failure(int shard) {
    return failures.reason(shard);
  }

  /** Returns a reason if a shard placed on this node is being restored, and empty otherwise. */
  public Optional<String> notReady(ClusterState state) {
    return receivedBytes.entrySet().stream()
        .filter(each -> state.layout().find(each.getKey()) != null)
        .filter(each -> state.shard(each.getKey()).getReplicasList().contains(self))
        .findFirst()
        .map(
            each ->
                "shard %d is receiving a snapshot from another node, %d MiB so far"
                    .formatted(each.getKey(), each.getValue() >> 20));
  }

  private void restore(RaftGroup group, int shard, String from) {
    LOG.info("Fetching a snapshot of shard {} from node {}", shard, from);
    try {
      // Reuse a snapshot that failed to install: it may be the shard's only data left on this node.
      Optional<LogPosition> ready = snapshots.complete(shard);
      LogPosition last =
          ready.isPresent()
              ? ready.get()
              : fetchSnapshot(shard, from, group.snapshotSource().isPresent());
      host.install(group.lineage());
      failures.clear(shard);
      LOG.info(
          "Installed a snapshot of shard {} at log index {} from {}", shard, last.index(), from);
    } catch (IOException | RuntimeException e) {
      LOG.warn("Cannot restore shard {} from a snapshot of node {}", shard, from, e);
      failures.add(shard, from, String.valueOf(e.getMessage()), ticker.nanos());
      group.snapshotFailed();
    } finally {
      receivedBytes.remove(shard);
    }
  }

  /**
   * Fetches a snapshot.
   *
   * @param behind whether this replica is stuck until it has the snapshot. If not, its commit index
   *     keeps rising during the transfer and tells the source nothing about progress
   */
  private LogPosition fetchSnapshot(int shard, String from, boolean behind) throws IOException {
    long start = ticker.nanos();
    long bytes = 0;
    CopyShardRequest.Builder request =
        CopyShardRequest.newBuilder()
            .setClusterId(clusterId)
            .setShard(shard)
            .setReceiver(behind ? self : "");
    try (StagedSnapshots.Incoming incoming = snapshots.begin(shard)) {
      do {
        long sentNanos = ticker.nanos();
        CopyShardResponse part = fetchChunk(from, request.build());
        if (part.getSnapshot() == 0) {
          throw new IOException("the snapshot is no longer available on the source node");
        }
        if (!diskHasRoom.getAsBoolean()) {
          throw new IOException("this node does not have enough disk space for the snapshot");
        }
        for (CopyShardResponse.Entry entry : part.getEntriesList()) {
          incoming.add(entry.getKey().toByteArray(), entry.getValue().toByteArray());
        }
        bytes += part.getSerializedSize();
        copiedBytes.add(part.getSerializedSize());
        receivedBytes.put(shard, bytes);
        throttle(start, bytes);
        if (ticker.nanos() - start < YIELD_PERIOD_NANOS) {
          yieldToClients(part.getBusy(), sentNanos);
        }
        request.setSnapshot(part.getSnapshot()).setFrom(part.getNext());
      } while (!request.getFrom().equals(ByteString.EMPTY));
      return incoming.complete();
    }
  }

  /** Requests a chunk, retrying on failure. The source keeps an idle snapshot for a while. */
  private CopyShardResponse fetchChunk(String from, CopyShardRequest request) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return peers.copyShard(from, request).toCompletableFuture().join();
      } catch (CompletionException e) {
        if (attempt == ATTEMPTS || !new Poll(ticker, PAUSE).pause()) {
          throw new IOException("node " + from + " is not responding", e.getCause());
        }
      }
    }
  }

  private void throttle(long startNanos, long bytes) throws IOException {
    long due = startNanos + (long) (1e9 * bytes / BYTES_PER_SECOND);
    long ahead = due - ticker.nanos();
    boolean completed = ahead <= 0 || new Poll(ticker, Duration.ofNanos(ahead)).pause();
    if (!completed) {
      throw new IOException("the node is shutting down");
    }
  }

  /** Yields to client requests on this node and on the source. */
  private void yieldToClients(boolean sourceIsBusy, long requestNanos) throws IOException {
    boolean completed = !sourceIsBusy || new Poll(ticker, YIELD_MAX).pause();
    if (!completed || !lagProbe.yieldToRequests(requestNanos, YIELD_MAX)) {
      throw new IOException("the node is shutting down");
    }
  }
}
