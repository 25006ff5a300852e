package io.capstan.server.strong.shard;

import io.capstan.server.core.EntryCodec;
import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogAppliers;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataApplier;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.StagedMetadataSnapshot;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.server.strong.apply.SideloadedFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The state machines of this node's Raft groups, which share one row store, and the mapping from
 * each group to its shard or the metadata.
 *
 * <p>A group found on disk is identified only by its lineage. Lineages derive from the cluster ID
 * and the shard number, so the mapping is computed and does not depend on the metadata, which is
 * itself stored in such a group. Thread-safe.
 */
public final class ReplicaStates implements LogAppliers {
  /** A shard's state machine, its readable rows, and its pending digest marks. */
  public record Components(ShardApplier applier, ShardRows rows, DigestMarks marks) {}

  private final String clusterId;
  private final Supplier<RowStore> rows;
  private final StagedSnapshots snapshots;
  private final StagedMetadataSnapshot metadataSnapshot;
  private final SideloadedFiles sideloaded;
  private final IntConsumer replaced;
  private final MembershipView view;
  private final BackgroundScans hashing;
  private final long metadata;
  private final BooleanSupplier keepLogs;
  private final Map<Long, Optional<Integer>> shards = new ConcurrentHashMap<>();
  private final Map<Integer, Components> components = new ConcurrentHashMap<>();
  private final LongAdder entriesOfClosedShards = new LongAdder();
  private final LongAdder expiredLeasesOfClosedShards = new LongAdder();
  private final LongAdder expiredRowsOfClosedShards = new LongAdder();

  /**
   * Creates the state machines' factory.
   *
   * @param rows supplies the most recently opened store; a state machine keeps the store that it
   *     was created with
   * @param snapshots shard snapshots received from other nodes
   * @param metadataSnapshot the metadata snapshot received from another node
   * @param replaced called with a shard's ID just before its rows are replaced or removed
   * @param keepLogs whether log truncation is disabled
   */
  public ReplicaStates(
      String clusterId,
      Supplier<RowStore> rows,
      StagedSnapshots snapshots,
      StagedMetadataSnapshot metadataSnapshot,
      SideloadedFiles sideloaded,
      IntConsumer replaced,
      MembershipView view,
      BooleanSupplier keepLogs,
      BackgroundScans hashing) {
    this.clusterId = clusterId;
    this.rows = rows;
    this.snapshots = snapshots;
    this.metadataSnapshot = metadataSnapshot;
    this.sideloaded = sideloaded;
    this.replaced = replaced;
    this.view = view;
    this.keepLogs = keepLogs;
    this.hashing = hashing;
    this.metadata = MetadataTransition.metadataLineage(clusterId);
    shards.put(metadata, Optional.empty());
  }

  @Override
  public boolean keepsLogs() {
    return keepLogs.getAsBoolean();
  }

  public SideloadedFiles sideloaded() {
    return sideloaded;
  }

  public long metadataLineage() {
    return metadata;
  }

  @Override
  public LogApplier open(long lineage) {
    RowStore store = rows.get();
    if (lineage == metadata) {
      return new MetadataApplier(store, view::advance);
    }
    Integer shard = shard(lineage).orElse(null);
    if (shard == null) {
      throw new IllegalStateException(
          "the raft directory has a group " + lineage + " that this cluster does not have");
    }
    ShardKeys keys = new ShardKeys(shard);
    DigestMarks marks = new DigestMarks(store, keys, hashing);
    ShardApplier applier = new ShardApplier(store, keys, marks, sideloaded);
    Components before =
        components.put(shard, new Components(applier, new ShardRows(store, keys, applier), marks));
    if (before != null) {
      retainCounters(before.applier());
    }
    return applier;
  }

  @Override
  public Optional<LogPosition> copy(long lineage) throws IOException {
    if (lineage == metadata) {
      return metadataSnapshot.position();
    }
    Optional<Integer> shard = shard(lineage);
    return shard.isEmpty() ? Optional.empty() : snapshots.complete(shard.get());
  }

  @Override
  public boolean canReplay(long lineage, ByteBuffer entry) {
    return lineage == metadata || EntryCodec.files(entry).stream().allMatch(sideloaded::has);
  }

  @Override
  public void installSnapshot(long lineage) throws IOException {
    if (lineage == metadata) {
      metadataSnapshot.install(rows.get());
      return;
    }
    int shard = shard(lineage).orElseThrow();
    closeRows(shard);
    snapshots.install(shard, rows.get());
  }

  /** Ends the reads and exports of a closed shard, whose rows are about to change. */
  public void closeRows(int shard) {
    Components before = components.get(shard);
    if (before != null) {
      // Close first, so that no read sees a row as absent while it is being replaced.
      before.rows().close();
    }
    replaced.accept(shard);
  }

  @Override
  public void remove(long lineage) throws IOException {
    RowStore store = rows.get();
    if (lineage == metadata) {
      metadataSnapshot.remove();
      MetadataApplier.leave(store);
      return;
    }
    int shard = shard(lineage).orElseThrow();
    Components before = components.remove(shard);
    if (before != null) {
      before.rows().close();
      retainCounters(before.applier());
    }
    replaced.accept(shard);
    snapshots.abandon(shard);
    ShardContents.remove(store, new ShardKeys(shard));
  }

  @Override
  public void removeSnapshot(long lineage) throws IOException {
    if (lineage == metadata) {
      metadataSnapshot.remove();
      return;
    }
    snapshots.remove(shard(lineage).orElseThrow());
  }

  long lineage(int shard) {
    return MetadataTransition.shardLineage(clusterId, shard);
  }

  /** Returns the shard with the given lineage, or empty for the metadata group. */
  public Optional<Integer> shard(long lineage) {
    return shards.computeIfAbsent(
        lineage,
        unused ->
            IntStream.rangeClosed(0, RowKey.SHARD_MAX)
                .filter(id -> lineage(id) == lineage)
                .boxed()
                .findFirst());
  }

  /** Returns true if a file of the store has failed its checksum. */
  public boolean hasCorruptFile() {
    return rows.get().damage().isPresent();
  }

  /** Returns the number of client sessions, over all shards. */
  public int sessions() {
    return components.values().stream().mapToInt(each -> each.applier().sessions()).sum();
  }

  /** Returns the number of watch requests waiting for a change, over all shards. */
  public int waitingWatches() {
    return components.values().stream().mapToInt(each -> each.applier().waiters().count()).sum();
  }

  /** Returns the number of log entries applied since the node started, over all shards. */
  public long entriesApplied() {
    return entriesOfClosedShards.sum()
        + components.values().stream().mapToLong(each -> each.applier().entryCount()).sum();
  }

  /** Returns the number of leases that have expired since the node started, over all shards. */
  public long expiredLeases() {
    return expiredLeasesOfClosedShards.sum()
        + components.values().stream().mapToLong(each -> each.applier().expiredLeases()).sum();
  }

  /** Returns the number of expired rows deleted since the node started, over all shards. */
  public long expiredRows() {
    return expiredRowsOfClosedShards.sum()
        + components.values().stream().mapToLong(each -> each.applier().expiredRows()).sum();
  }

  private void retainCounters(ShardApplier closed) {
    entriesOfClosedShards.add(closed.entryCount());
    expiredLeasesOfClosedShards.add(closed.expiredLeases());
    expiredRowsOfClosedShards.add(closed.expiredRows());
  }

  /** Returns the components of a shard, whose group must be open. */
  public Components components(int shard) {
    Components found = components.get(shard);
    if (found == null) {
      throw new IllegalStateException("shard " + shard + " is not open");
    }
    return found;
  }
}
