package io.capstan.server.node;

import io.capstan.server.config.ServerConfig;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.StagedMetadataSnapshot;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.LoadPaths;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.strong.apply.ShardSnapshots;
import io.capstan.server.strong.apply.SideloadedFiles;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.inbound.FencedSenders;
import io.capstan.server.strong.request.FreshnessHandler;
import io.capstan.server.strong.request.FreshnessProbe;
import io.capstan.server.strong.request.SharedTermChecks;
import io.capstan.server.strong.request.TermCheckHandler;
import io.capstan.server.strong.shard.CheckSchedule;
import io.capstan.server.strong.shard.LegacySnapshots;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.MetadataRestore;
import io.capstan.server.strong.shard.RaftLogTruncation;
import io.capstan.server.strong.shard.RaftPeers;
import io.capstan.server.strong.shard.ReplicaCheck;
import io.capstan.server.strong.shard.ReplicaStates;
import io.capstan.server.strong.shard.ShardCommands;
import io.capstan.server.strong.shard.ShardExporter;
import io.capstan.server.strong.shard.ShardHousekeeping;
import io.capstan.server.strong.shard.ShardRestore;
import io.capstan.server.strong.shard.SnapshotFetcher;
import io.capstan.server.strong.shard.StagedSnapshots;
import io.capstan.server.strong.shard.StreamedFreshness;
import io.capstan.server.strong.shard.StreamedTermChecks;
import io.capstan.server.strong.shard.StrongRows;
import io.capstan.server.transport.PeerClient;
import io.capstan.session.SessionToken;
import io.capstan.v1.Store;
import java.io.IOException;

/**
 * A node's replicas of STRONG shards and the components that maintain them.
 *
 * @param raft hosts the Raft groups of the shards and the metadata
 * @param states the groups' state machines
 * @param local the shards by ID
 * @param commands writes administrative commands to the shards
 * @param housekeeping writes keyspace changes, index builds and ticks to the shards
 * @param restore restores a lagging replica from another node's snapshot
 * @param snapshots serves snapshots to nodes of earlier releases
 * @param purges truncates the Raft logs
 * @param check compares the replicas of each shard
 * @param freshness obtains staleness bounds for followers
 */
record StrongShards(
    RaftHost raft,
    ReplicaStates states,
    LocalShards local,
    ShardCommands commands,
    ShardHousekeeping housekeeping,
    ShardRestore restore,
    ShardSnapshots snapshots,
    RaftLogTruncation purges,
    ReplicaCheck check,
    FreshnessProbe freshness) {

  /** Wires the components and reads their on-disk state, without starting any Raft group. */
  static StrongShards open(
      ServerConfig config,
      Seams seams,
      NodeStorage storage,
      Membership membership,
      Connections connections,
      BulkPath bulk,
      ReplicaRuntime runtime,
      NodeThreads threads)
      throws IOException {
    String id = membership.id();
    MembershipView view = membership.view();
    PeerClient peers = membership.peers();
    String cluster = config.cluster().clusterId();
    StrongRows rows = storage.strong();
    NodeDirectory directory = storage.directory();
    ShardSnapshots snapshots =
        new ShardSnapshots(
            rows, seams.substitutes()::copiedPrefixes, runtime.ticker(), runtime.random());
    StagedSnapshots copies = new StagedSnapshots(seams.files(), directory.copies());
    bulk.exports()
        .register(
            Store.STORE_STRONG,
            new ShardExporter(rows, seams.substitutes()::copiedPrefixes, snapshots.holds()));
    var legacy =
        new LegacySnapshots(id, cluster, peers::copyShard, bulk.imports(), runtime.ticker());
    var fetcher =
        new SnapshotFetcher(copies, bulk.imports(), legacy, bulk.operations(), runtime.ticker());
    StagedMetadataSnapshot metadataCopy =
        new StagedMetadataSnapshot(seams.files(), directory.metadataCopy());
    ReplicaStates states =
        new ReplicaStates(
            cluster,
            rows,
            copies,
            metadataCopy,
            new SideloadedFiles(new LoadPaths(directory.loads())),
            shard -> {
              snapshots.end(shard);
              bulk.exports().release(ShardExporter.ofShard(shard));
            },
            view,
            () ->
                storage.downgradeGuard().isOpen()
                    || !snapshots.holds().isEmpty()
                    || fetcher.hasInterruptedRebuild(),
            new BackgroundScans(threads.hashing(), storage.ioBudget(), bulk.operations()));
    RaftSettings settings =
        Tuning.raft(config, storage.sizes().raftLog())
            .withPauseMax(seams.substitutes().pauseMax(RaftSettings.ANY_PAUSE));
    RaftHost raft =
        new RaftHost(
            SessionToken.fingerprint(cluster),
            RaftPeers.voter(membership.self()),
            directory.raft(),
            settings,
            states,
            connections
                .raft()
                .withAddresses(peerId -> RaftPeers.raftAddress(view, peerId))
                .withInterceptor(new FencedSenders(view.fencedDisks())),
            runtime);
    raft.compareDiskWith(() ->
        view.members().stream()
            .filter(node -> !node.getId().equals(id))
            .map(RaftPeers::voter)
            .toList());
    raft.serveTermChecks(new TermCheckHandler(raft, cluster)::answer);
    var leaders = new StreamedFreshness(raft, view, peers::freshness);
    LocalShards local =
        new LocalShards(
            id,
            raft,
            states,
            new SharedTermChecks(new StreamedTermChecks(raft, view, peers::termCheck)),
            leaders,
            settings.shard(),
            runtime,
            own -> seams.substitutes().strongReplica(membership.upgrade().guard(own)));
    raft.serveFreshness(new FreshnessHandler(local::byLineage, cluster, runtime)::answer);
    ShardCommands commands = new ShardCommands(local, runtime);
    ShardRestore restore =
        new ShardRestore(
            id,
            raft,
            states,
            fetcher,
            new MetadataRestore(
                cluster, raft, metadataCopy, peers, runtime.ticker(), threads.membership()),
            runtime.ticker(),
            threads.copying());
    Runnable flush = seams.substitutes().flushBeforePurge(() -> rows.get().flush());
    return new StrongShards(
        raft,
        states,
        local,
        commands,
        new ShardHousekeeping(local, runtime, storage.disk()::admitsWrite, bulk.operations()),
        restore,
        snapshots,
        new RaftLogTruncation(
            raft,
            rows,
            flush,
            states,
            restore,
            snapshots,
            storage.downgradeGuard(),
            storage.disk()),
        new ReplicaCheck(
            id,
            cluster,
            commands,
            peers,
            restore,
            new CheckSchedule(
                seams.files(),
                directory.strong(),
                config.raft().checkInterval(),
                runtime.clock(),
                threads.hashing()),
            threads.hashing(),
            runtime),
        new FreshnessProbe(id, cluster, local::logs, leaders, runtime));
  }

  boolean leadsMetadata() {
    return raft.group(states.metadataLineage()).filter(RaftGroup::leads).isPresent();
  }

  void watch(Metrics metrics) {
    metrics.watch(Metric.DISK_STALLED, () -> raft.diskStalls().isStalled() ? 1 : 0);
    metrics.watch(Metric.BATCH_QUEUED, local::queued);
    metrics.watch(Metric.SESSIONS, states::sessions);
    metrics.watch(Metric.WATCHES_WAITING, states::waitingWatches);
    metrics.count(Metric.LEASE_EXPIRATIONS, states::expiredLeases);
    metrics.count(Metric.RAFT_ENTRIES, states::entriesApplied);
    metrics.count(Metric.RAFT_EXPIRED_ROWS, states::expiredRows);
    metrics.watch(Metric.RAFT_LEADER, local::led);
    metrics.watch(Metric.RAFT_LAG, local::appliedLag);
    metrics.watch(Metric.RAFT_TIME_AHEAD, local::timeAheadSeconds);
    metrics.count(Metric.RAFT_DIFFERENCES, check::differences);
    metrics.count(Metric.RAFT_UNREADABLE, check::unreadable);
    metrics.watch(Metric.RAFT_DAMAGED, () -> states.hasCorruptFile() ? 1 : 0);
    metrics.watch(Metric.RAFT_LOG, local::logBytes);
    metrics.watch(Metric.RAFT_COPYING, () -> restore.progress().size());
  }
}
