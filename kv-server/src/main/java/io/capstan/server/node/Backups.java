package io.capstan.server.node;

import io.capstan.server.cluster.recovery.ClusterPauses;
import io.capstan.server.cluster.recovery.Release2Backups;
import io.capstan.server.cluster.recovery.StoreCheckpoints;
import io.capstan.server.strong.shard.LeaderCalls;
import io.capstan.server.strong.shard.LocalShards;

/**
 * The wiring of a node's part in backups: pauses of transactions, and checkpoints of its stores.
 */
record Backups(ClusterPauses pauses, Release2Backups checkpoints) {
  static Backups of(
      Seams seams,
      NodeStorage storage,
      Membership cluster,
      LocalShards shards,
      LeaderCalls leaders,
      NodeThreads threads) {
    var localCheckpoints =
        new StoreCheckpoints(
            storage.directory().checkpoints(),
            storage.strong(),
            storage::eventual,
            shards::log,
            cluster.view(),
            storage.disk()::hasPlenty,
            seams.ticker(),
            seams.random());
    ClusterPauses pauses = new ClusterPauses(cluster.view(), leaders, seams.ticker());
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
    return new Backups(pauses, checkpoints);
  }
}
