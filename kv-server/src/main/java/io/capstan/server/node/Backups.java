package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.cluster.backup.BackupPoints;
import io.capstan.server.cluster.backup.ClusterPauses;
import io.capstan.server.cluster.backup.Release2Backups;
import io.capstan.server.cluster.backup.StoreCheckpoints;
import io.capstan.server.eventual.ingest.DeferredRows;
import io.capstan.server.frontend.grpc.DropWaits;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.strong.shard.LocalShards;
import java.util.HashSet;
import java.util.Set;

/**
 * The wiring of a node's part in backups: snapshot points, pauses of transactions, checkpoints of
 * its stores, and waits for followers.
 */
record Backups(
    BackupPoints points, ClusterPauses pauses, Release2Backups checkpoints, DropWaits drops) {
  static Backups of(
      Seams seams,
      NodeStorage storage,
      Membership cluster,
      StrongShards strong,
      Transactions transactions,
      NodeThreads threads) {
    LocalShards shards = strong.local();
    var localCheckpoints =
        new StoreCheckpoints(
            storage.directory().checkpoints(),
            storage.strong(),
            storage::eventual,
            () -> deferredSlices(storage),
            shards::log,
            cluster.view(),
            storage.disk()::hasPlenty,
            seams.ticker(),
            seams.random());
    ClusterPauses pauses =
        new ClusterPauses(cluster.view(), transactions.leaders(), seams.ticker());
    Release2Backups checkpoints =
        new Release2Backups(
            cluster.id(),
            localCheckpoints,
            cluster.view(),
            cluster.metadata(),
            cluster.peers(),
            pauses,
            threads.backup(),
            seams.ticker(),
            seams.timers(),
            seams.random());
    var points =
        new BackupPoints(
            localCheckpoints,
            transactions.snapshots(),
            cluster.view(),
            shard -> shards.log(shard).flatMap(log -> strong.raft().group(log.group().lineage())),
            strong.snapshots().holds(),
            strong.states().sideloaded(),
            seams.ticker());
    return new Backups(
        points, pauses, checkpoints, new DropWaits(seams.ticker(), seams.timers(), seams.random()));
  }

  /** Ignores the writes that a rebuild defers, because they are not acknowledged. */
  private static Set<Integer> deferredSlices(NodeStorage storage) {
    Set<Integer> slices = new HashSet<>();
    try {
      if (storage.completeness().loss().isEmpty()
          && !DeferredRows.list(storage.eventual(), each -> slices.add(each.slice()))) {
        throw new StoreException(
            "a corrupt block may hide deferred writes until it is repaired", null);
      }
      return slices;
    } catch (StoreException | StoreClosedException e) {
      throw CapstanException.of(Failure.UNAVAILABLE, "cannot create a checkpoint: " + e);
    }
  }
}
