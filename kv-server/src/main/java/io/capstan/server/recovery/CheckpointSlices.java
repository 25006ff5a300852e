package io.capstan.server.recovery;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.replication.rows.AppliedRecords;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.CheckpointOwnership;
import io.capstan.v1.Migration;
import io.capstan.v1.SliceRange;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The slices of the shards in a checkpoint, from their records before and after its creation. */
final class CheckpointSlices {
  private final RowStore store;
  private final ShardLayout layout;
  private final Map<Integer, SliceRange> before = new HashMap<>();

  /** Reads the shards' records. The checkpoint must be created afterward. */
  CheckpointSlices(RowStore store, ShardLayout layout, Collection<Integer> shards) {
    this.store = store;
    this.layout = layout;
    shards.forEach(
        shard -> ownership(shard).ifPresent(record -> before.put(shard, record.getServed())));
  }

  /** Returns an id up to which all migrations have committed or been canceled. */
  static long settledMigration(ClusterState state) {
    if (state.migrations().isEmpty()) {
      return state.metadata().getLastMigration();
    }
    Migration running = state.migrations().get(0);
    return running.getSwitched() ? running.getId() : running.getId() - 1;
  }

  /** Returns the slices served both before and now, or empty if the shard has seen no migration. */
  Optional<CheckpointOwnership> of(int shard) {
    SliceRange earlier = before.getOrDefault(shard, layout.initialSlices(shard));
    return ownership(shard)
        .map(
            now ->
                CheckpointOwnership.newBuilder()
                    .setShard(shard)
                    .setServed(SliceRanges.intersection(earlier, now.getServed()))
                    .setAcquired(now.getAcquired())
                    .build());
  }

  private Optional<OwnershipRecord> ownership(int shard) {
    try (RowStore.View view = store.snapshot()) {
      return AppliedRecords.read(view, new ShardKeys(shard))
          .filter(AppliedRecord::hasOwnership)
          .map(AppliedRecord::getOwnership);
    }
  }
}
