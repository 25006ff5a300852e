package io.capstan.server.cluster.recovery;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.server.core.migration.Ownership;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The shard layout of a recovered cluster, derived from the surviving replicas, which may lag
 * behind each other and the metadata. Performs no I/O.
 *
 * <p>A replica has a complete copy of the slices that it serves or has not begun to delete. The
 * newest such copy is kept. A slice without a complete copy is lost.
 */
public final class RecoveredLayout {
  private static final int LOST = -1;

  /** Added to the last migration id, which the lost nodes may have exceeded. */
  private static final long MIGRATION_GAP = 1 << 20;

  /**
   * A later attempt outranks an activation, which may be in the local log without having committed.
   */
  private static final Comparator<OwnershipRecord> OLDEST_FIRST =
      Comparator.comparingLong(OwnershipRecord::getMigration)
          .thenComparingLong(OwnershipRecord::getAttempt)
          .thenComparingLong(OwnershipRecord::getAcquired);

  private final ClusterState before;
  private final Map<Integer, SliceRange> slices = new TreeMap<>();
  private final Map<Integer, Integer> copies = new TreeMap<>();
  private final List<SliceRange> lost = new ArrayList<>();
  private int nextShard;

  /** Derives the layout from the record of each surviving replica, by shard id. */
  public RecoveredLayout(ClusterState before, Map<Integer, OwnershipRecord> replicas) {
    this.before = before;
    this.nextShard =
        replicas.keySet().stream().mapToInt(id -> id + 1).reduce(before.nextShard(), Math::max);
    int[] holders = newestCopies(replicas);
    int first = 0;
    for (int end = 1; end <= Token.SLICES; end++) {
      if (end == Token.SLICES || holders[end] != holders[first]) {
        keep(holders[first], SliceRanges.between(first, end));
        first = end;
      }
    }
    lost.forEach(this::adopt);
  }

  private static int[] newestCopies(Map<Integer, OwnershipRecord> replicas) {
    int[] holders = new int[Token.SLICES];
    Arrays.fill(holders, LOST);
    replicas.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(OLDEST_FIRST))
        .forEachOrdered(replica -> {
          SliceRange complete = Ownership.completeSlices(replica.getValue());
          Arrays.fill(holders, complete.getFirst(), SliceRanges.end(complete), replica.getKey());
        });
    return holders;
  }

  private void keep(int holder, SliceRange range) {
    if (holder == LOST) {
      lost.add(range);
    } else if (slices.putIfAbsent(holder, range) != null) {
      // A newer copy divides the holder's slices, and a shard must be contiguous.
      copies.put(nextShard, holder);
      slices.put(nextShard++, range);
    }
  }

  /**
   * Assigns lost slices to their shard in the metadata if it stays contiguous, else to a new one.
   */
  private void adopt(SliceRange range) {
    for (ShardLayout.Part part : before.layout().parts(Keyspace.getDefaultInstance(), range)) {
      int owner = part.shard().getId();
      boolean fits = SliceRanges.canAdd(slicesOf(owner), part.slices());
      slices.merge(fits ? owner : nextShard++, part.slices(), SliceRanges::add);
    }
  }

  SliceRange slicesOf(int shard) {
    return slices.getOrDefault(shard, SliceRanges.NONE);
  }

  /** Returns, for each new shard that needs rows, the shard from which to copy them. */
  public Map<Integer, Integer> copies() {
    return copies;
  }

  /**
   * Adds the lost slices to the losses, and removes the later shards that another replica covers.
   */
  public Recovery correct(Recovery losses) {
    List<Integer> shards =
        losses.getLostShardsList().stream()
            .filter(id -> before.layout().isInitial(id) || isLost(SliceRanges.of(before.shard(id))))
            .toList();
    return losses.toBuilder()
        .clearLostShards()
        .addAllLostShards(shards)
        .addAllLostStrongSlices(lost)
        .build();
  }

  private boolean isLost(SliceRange range) {
    return lost.stream().anyMatch(each -> SliceRanges.contains(each, range));
  }

  /** Returns the metadata with this layout and no migrations. The shards have no replicas yet. */
  public ClusterMetadata metadata() {
    ClusterMetadata.Builder after =
        before.metadata().toBuilder()
            .setMetadataGroup(before.metadataGroup())
            .setInitialShards(before.layout().initialCount())
            .setNextShard(nextShard)
            .setLastMigration(before.metadata().getLastMigration() + MIGRATION_GAP)
            .clearMigrations()
            .clearShards();
    for (int id = 0; id < nextShard; id++) {
      if (before.layout().isInitial(id) || slices.containsKey(id)) {
        long lineage = MetadataTransition.shardLineage(before.clusterId(), id);
        after.addShards(
            SliceRanges.assign(
                Shard.newBuilder().setId(id).setLineage(lineage).build(), slicesOf(id)));
      }
    }
    return after.build();
  }
}
