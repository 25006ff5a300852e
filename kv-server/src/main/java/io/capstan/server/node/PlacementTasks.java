package io.capstan.server.node;

import io.capstan.server.cluster.placement.GroupMoves;
import io.capstan.server.cluster.placement.LeaderBalance;
import io.capstan.server.cluster.placement.PlacedGroups;
import io.capstan.server.cluster.placement.PlacementKeeper;
import io.capstan.server.cluster.placement.PreferredLeaders;
import io.capstan.server.cluster.placement.Replacements;
import io.capstan.server.cluster.placement.SliceMoves;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.metadata.Hellos;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.server.strong.migration.Migrations;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.transport.PeerClient;

/** The wiring of the tasks that move replicas and leaders between nodes. */
final class PlacementTasks {
  private PlacementTasks() {}

  static PlacementKeeper keeper(
      ServerConfig config,
      Seams seams,
      Membership cluster,
      StrongShards strong,
      EventualShards eventual,
      Decisions decisions,
      Migrations migrations,
      NodeThreads threads) {
    String id = cluster.id();
    MembershipView view = cluster.view();
    MetadataGroup metadata = cluster.metadata();
    PeerClient peers = cluster.peers();
    LocalShards shards = strong.local();
    WorkerLagProbe workerLag = threads.workerLag();
    KnownEpochs epochs = members -> Hellos.epochs(peers, members);
    return new PlacementKeeper(
        view,
        shards,
        new PlacedGroups(
            id,
            strong.raft(),
            metadata,
            strong.states()::shard,
            shards::leave,
            threads.membership()),
        new GroupMoves(id, strong.raft(), view, metadata, seams.ticker(), threads.moving()),
        new SliceMoves(view, decisions, epochs, workerLag, seams.ticker()),
        eventual.newTransfers(decisions, epochs, workerLag, seams.substitutes()),
        migrations,
        new Replacements(
            config.cluster().replaceAfter(),
            strong.raft(),
            view,
            peers,
            cluster.changes(),
            seams.ticker()),
        new PreferredLeaders(view, strong.raft(), seams.ticker(), threads.moving()),
        new LeaderBalance(
            id, view, shards::logs, strong.raft(), peers, seams.ticker(), threads.moving()));
  }
}
