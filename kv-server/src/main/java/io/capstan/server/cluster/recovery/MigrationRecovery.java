package io.capstan.server.cluster.recovery;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.Recovery;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The part of a recovery that ends all splits and merges, after the logs have been applied. */
public final class MigrationRecovery {
  private final OfflineShards shards;

  /** The metadata with a layout that matches the stored shards, and the data that it lacks. */
  public record Result(ClusterState cluster, Recovery losses) {}

  public MigrationRecovery(RowStore store) {
    this.shards = new OfflineShards(store);
  }

  /**
   * Chooses the layout and fills its new shards. Leaves the replicas unchanged, so that an
   * interrupted call can be repeated.
   *
   * @param local the shards of which the node has a log
   */
  public Result plan(ClusterState before, Recovery losses, Collection<Integer> local) {
    Map<Integer, OwnershipRecord> replicas = new TreeMap<>();
    boolean changed = before.layout().hasChanged();
    for (int shard : local) {
      Optional<AppliedRecord> applied = shards.applied(shard);
      if (applied.filter(AppliedRecord::hasOwnership).isPresent()) {
        replicas.put(shard, applied.orElseThrow().getOwnership());
        changed = true;
      } else if (applied.isPresent() || !losses.getLostShardsList().contains(shard)) {
        replicas.put(
            shard,
            OwnershipRecord.newBuilder().setServed(before.layout().initialSlices(shard)).build());
      }
    }
    if (!changed) {
      return new Result(before, losses);
    }
    var layout = new RecoveredLayout(withMissedPins(before, replicas), replicas);
    var after = new ClusterState(layout.metadata());
    layout.copies().forEach((target, source) -> shards.copy(after, source, after.shard(target)));
    return new Result(after, layout.correct(losses));
  }

  /** Adds the pins that a replica knows and the lagging metadata does not. */
  public static ClusterState withMissedPins(
      ClusterState before, Map<Integer, OwnershipRecord> replicas) {
    ClusterMetadata.Builder after = before.metadata().toBuilder();
    for (OwnershipRecord replica : replicas.values()) {
      after.getKeyspacesBuilderList().stream()
          .filter(keyspace -> replica.getPinnedList().contains(keyspace.getIncarnation()))
          .forEach(keyspace -> keyspace.setPinned(true));
    }
    return new ClusterState(after.build());
  }

  /** Returns the position of a shard that has no log: that of its copied rows, if it has any. */
  public LogPosition positionOf(int shard) {
    return shards
        .applied(shard)
        .map(applied -> new LogPosition(applied.getTerm(), applied.getIndex()))
        .orElse(LogPosition.NOTHING);
  }

  /**
   * Makes the stored shards, which must all have an applied record, match the recovered metadata.
   * Idempotent.
   */
  public void execute(ClusterMetadata recovered) {
    var cluster = new ClusterState(recovered);
    if (cluster.layout().hasChanged()) {
      Recovery losses = recovered.getRecoveries(recovered.getRecoveriesCount() - 1);
      cluster
          .shards()
          .forEach(shard ->
              shards.conform(cluster, shard, losses.getLostStrongSlicesList(), /* migration= */ 0));
    }
  }
}
