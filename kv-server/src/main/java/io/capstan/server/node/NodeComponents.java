package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.clock.PeerClocks;
import io.capstan.server.cluster.metadata.AddressChanges;
import io.capstan.server.cluster.metadata.Hellos;
import io.capstan.server.cluster.metadata.MemberChanges;
import io.capstan.server.cluster.metadata.MembershipView;
import io.capstan.server.cluster.metadata.MetadataGroup;
import io.capstan.server.cluster.placement.GroupMoves;
import io.capstan.server.cluster.placement.LeaderBalance;
import io.capstan.server.cluster.placement.PlacedGroups;
import io.capstan.server.cluster.placement.PlacementKeeper;
import io.capstan.server.cluster.placement.Replacements;
import io.capstan.server.cluster.placement.SliceMoves;
import io.capstan.server.cluster.recovery.ClusterPauses;
import io.capstan.server.cluster.recovery.Release2Backups;
import io.capstan.server.cluster.recovery.StoreCheckpoints;
import io.capstan.server.cluster.resharding.EarlierClientDetector;
import io.capstan.server.cluster.resharding.ShardChanges;
import io.capstan.server.cluster.resharding.ShardPolicyTask;
import io.capstan.server.cluster.status.NodeEvents;
import io.capstan.server.cluster.status.NodeSpace;
import io.capstan.server.cluster.status.NodeStatus;
import io.capstan.server.cluster.status.Readiness;
import io.capstan.server.cluster.status.ReplicaUsage;
import io.capstan.server.cluster.status.RequestedCompactions;
import io.capstan.server.cluster.upgrade.Upgrade;
import io.capstan.server.coordinator.admission.InFlight;
import io.capstan.server.coordinator.admission.RequestRates;
import io.capstan.server.coordinator.admission.SliceLoad;
import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.coordinator.transaction.Participant;
import io.capstan.server.coordinator.transaction.Resolver;
import io.capstan.server.coordinator.transaction.RunningAttempts;
import io.capstan.server.coordinator.transaction.TransactionCoordinator;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.eventual.slice.MetadataDecisions;
import io.capstan.server.frontend.console.LivenessCheck;
import io.capstan.server.node.config.ServerConfig;
import io.capstan.server.observability.logging.Audit;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.metrics.RecentRequests;
import io.capstan.server.observability.metrics.WorkerLagProbe;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.security.Access;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.SpaceReclaimer;
import io.capstan.server.storage.cache.BoundedRowCache;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.migration.Migrations;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.ClusterClock;
import io.capstan.server.strong.shard.LeaderCalls;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.StrongRows;
import io.capstan.server.transport.FormatRanges;
import io.capstan.server.transport.Greeting;
import io.capstan.server.transport.GrpcPeerClient;
import io.capstan.server.transport.PeerClient;
import io.capstan.server.transport.ReplicaLinks;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.GetNodeStatusRequest;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The composition root, which wires the components that {@link Node} starts and closes. The fields
 * are final; each component states its own thread safety.
 */
final class NodeComponents {
  final ServerConfig config;
  final NodeDirectory directory;
  final io.capstan.v1.Node self;
  final ReplicaRuntime runtime;
  final Substitutes substitutes;

  final NodeThreads threads;
  final Metrics metrics = new Metrics();
  final Readiness readiness;
  final RecentRequests requests;
  final MembershipView view = new MembershipView();
  final Tracing tracing;
  final Connections connections;
  final ChannelFactory channels;
  final DiskGuard disk;
  final InFlight inFlight;
  final RequestRates rates;
  final StrongReads reads;
  final StrongRows rows;
  final RowStore eventualRows;
  private final BoundedRowCache rowCache;
  final SpaceReclaimer reclaimer;
  final Completeness completeness;
  final EventualShards eventual;
  final Greeting greeting;
  final Upgrade upgrade;
  final PeerClient peers;
  final MetadataGroup metadata;
  final AddressChanges addressChanges;
  final StrongShards strong;
  final LocalShards shards;
  final LockWaits lockWaits;
  final LeaderCalls leaders;
  final Timers timers;
  final Resolver resolver;
  final TransactionCoordinator transactions;
  final Migrations migrations;
  final WorkerLagProbe workerLag;
  final MemberChanges changes;
  final ShardChanges shardChanges;
  final ShardPolicyTask shardPolicy;
  final EarlierClientDetector earlierClients;
  final PlacementKeeper placement;
  final ClusterPauses pauses;
  final Release2Backups checkpoints;
  final NodeStatus status;
  final LivenessCheck liveness;
  final Access access;

  /**
   * Opens the data directory and the row stores, and wires the components.
   *
   * @param fatal receives an error that must stop the node
   * @throws IOException if a disk operation fails
   */
  NodeComponents(ServerConfig config, Seams seams, Consumer<CapstanException> fatal)
      throws IOException {
    timers = seams.timers();
    this.config = config;
    threads = NodeThreads.start(seams.ticker());
    readiness = new Readiness(threads.readiness(), threads.timer());
    substitutes = seams.substitutes();
    connections = Connections.of(config);
    channels = connections.channels();
    String cluster = config.cluster().clusterId();
    String id = config.node().id();

    NodeStorage storage = NodeStorage.open(config, seams, threads.timer());
    directory = storage.directory();
    rows = storage.strong();
    eventualRows = storage.eventual();
    rowCache = storage.rowCache();
    completeness = storage.completeness();
    disk = storage.disk();
    reclaimer =
        new SpaceReclaimer(
            List.of(rows, storage::eventual), () -> !disk.writesAllowed(), disk::usableBytes);
    self = Tuning.introduction(config, directory.identity().incarnation());
    tracing = Tracing.start(config.trace().endpoint(), id);
    inFlight =
        new InFlight(config.limits().inFlightBytes(), config.limits().latency(), seams.ticker());
    SliceLoad load = new SliceLoad(view, seams.ticker());
    rates =
        new RequestRates(
            config.limits().keyRate(),
            config.limits().keyspaceRates(),
            seams.ticker(),
            load::count);

    greeting = new Greeting(cluster, self, FormatRanges.OURS);
    peers =
        new GrpcPeerClient(
            channels,
            view::addresses,
            greeting,
            config.timeouts(),
            seams.ticker(),
            seams.timers(),
            metrics::peerHelloFailed);
    PeerClocks clocks =
        new PeerClocks(
            () -> view.others(id), peers::clock, seams.clock(), seams.ticker(), threads.timer());
    ClusterClock shardClock = new ClusterClock(seams.clock(), clocks, view, seams.ticker());
    runtime =
        new ReplicaRuntime(
            seams.ticker(),
            seams.clock(),
            threads.timer(),
            threads.workers(),
            seams.random(),
            new NodeEvents(metrics, readiness),
            seams.substitutes().logDisk(LogDisk.SYSTEM),
            shardClock);
    InstantSource shardTime = () -> Instant.ofEpochMilli(shardClock.millis());
    lockWaits = new LockWaits(seams.ticker(), threads.workers());
    reads = new StrongReads(id, threads.workers(), shardTime, lockWaits);
    metadata = new MetadataGroup(view, peers, config.timeouts().requestDeadlineMax());
    upgrade =
        new Upgrade(storage.downgradeGuard(), directory, metadata, view, threads.membership());
    metadata.setDowngradeGuard(storage.downgradeGuard()::allows);
    addressChanges =
        new AddressChanges(
            self, Tuning.configuredNodes(config), view, metadata, peers, seams.ticker(), fatal);
    workerLag = threads.workerLag();
    strong =
        StrongShards.open(
            config,
            seams,
            storage,
            upgrade,
            self,
            view,
            peers,
            connections,
            runtime,
            workerLag,
            threads);
    shards = strong.local();
    ReplicaLinks links =
        new ReplicaLinks(
            channels,
            view::addresses,
            () -> view.get().epoch(),
            greeting,
            config.timeouts(),
            runtime.ticker(),
            runtime.timers());
    view.listen(state -> links.refresh());
    Leaders known = new Leaders(id, shards::leader);
    RunningAttempts running = new RunningAttempts();
    Participant participant =
        new Participant(
            shards::replica, known, running, lockWaits, disk, shardTime, threads.workers());
    leaders = new LeaderCalls(id, view, shards::leader, participant, links, runtime);
    resolver = new Resolver(view, shards::replica, known, leaders, seams.ticker());
    transactions =
        new TransactionCoordinator(
            known,
            substitutes.transactionCalls(leaders),
            running,
            resolver,
            lockWaits,
            seams.ticker(),
            seams.random().nextLong());
    migrations =
        new Migrations(
            view,
            metadata,
            peers,
            shards,
            leaders::call,
            lockWaits,
            substitutes::migrationSteps,
            workerLag,
            runtime.ticker(),
            threads.migrating());
    Decisions decisions = new MetadataDecisions(strong.raft(), view, metadata);
    KnownEpochs epochs = members -> Hellos.epochs(peers, members);

    eventual =
        new EventualShards(
            config,
            eventualRows,
            completeness,
            storage.closed(),
            decisions,
            () -> storage.downgradeGuard().refusal(Feature.TOMBSTONE_GC),
            () -> disk.admitsWrite() ? Optional.empty() : Optional.of(disk.refusal()),
            disk::spareBytes,
            view,
            links,
            clocks,
            runtime,
            tracing,
            EventualThreads.start(),
            seams.substitutes());
    changes = new MemberChanges(view, metadata, peers);
    shardChanges = new ShardChanges(view, metadata, peers, threads.workers());
    placement =
        new PlacementKeeper(
            view,
            shards,
            new PlacedGroups(
                id,
                strong.raft(),
                metadata,
                strong.states()::shard,
                shards::leave,
                threads.membership()),
            new GroupMoves(id, strong.raft(), view, metadata, runtime.ticker(), threads.moving()),
            new SliceMoves(view, decisions, epochs, workerLag, runtime.ticker()),
            eventual.transfers(
                decisions,
                epochs,
                PeerTimeout.of(config.timeouts().requestDeadlineMax()),
                workerLag,
                seams.substitutes()),
            migrations,
            new Replacements(
                config.cluster().replaceAfter(),
                strong.raft(),
                view,
                peers,
                changes,
                runtime.ticker()),
            new LeaderBalance(id, view, shards::logs, peers, runtime.ticker(), threads.moving()));
    requests = new RecentRequests(metrics::requests, seams.ticker());
    NodeSpace space = new NodeSpace(view, rows, eventualRows);
    space.watch(metrics);
    ReplicaUsage usage = new ReplicaUsage(id, view, rows, load);
    usage.watch(metrics);
    status =
        new NodeStatus(
            self,
            view,
            shards,
            strong.commands(),
            strong.restore(),
            eventual.status(),
            strong.raft(),
            strong.states().metadataLineage(),
            usage,
            migrations,
            disk,
            space,
            new RequestedCompactions(
                space, disk::usableBytes, seams.random()::nextLong, threads.compacting()),
            requests,
            rates,
            metrics.staleness(),
            strong.check()::differences,
            this::shardPolicyStatus,
            upgrade,
            readiness,
            connections.certificates(),
            seams.ticker());
    earlierClients = new EarlierClientDetector(view, metadata::propose, seams.clock());
    shardPolicy =
        new ShardPolicyTask(
            config.shardPolicy(),
            view,
            status::leadsMetadata,
            node -> peers.nodeStatus(node, GetNodeStatusRequest.getDefaultInstance()),
            shardChanges::changeAutomatically,
            threads.workers(),
            seams.ticker());
    var localCheckpoints =
        new StoreCheckpoints(
            directory.checkpoints(),
            rows,
            () -> eventualRows,
            shards::log,
            view,
            disk::hasPlenty,
            runtime.ticker(),
            runtime.random());
    pauses = new ClusterPauses(view, leaders, runtime.ticker());
    checkpoints =
        new Release2Backups(
            id,
            localCheckpoints,
            view,
            metadata,
            peers,
            pauses,
            threads.backup(),
            runtime.ticker(),
            runtime.random());
    liveness = new LivenessCheck(seams.ticker());
    access = new Access(view, seams.clock(), Audit.writer());
    watch();
  }

  private String shardPolicyStatus() {
    return shardPolicy.status();
  }

  private void watch() {
    metrics.watch(Metric.REQUEST_IN_FLIGHT, inFlight::bytes);
    metrics.watch(Metric.REQUEST_LIMIT, inFlight::operationsMax);
    metrics.count(Metric.REQUEST_COALESCED, reads::coalesced);
    metrics.count(Metric.ROW_CACHE_LOOKUPS, rowCache::lookups);
    metrics.count(Metric.ROW_CACHE_MISSES, rowCache::misses);
    metrics.watch(Metric.ROW_CACHE_BYTES, rowCache::bytes);
    metrics.watch(Metric.REQUEST_HOTTEST_KEY, rates::highestKeyRate);
    metrics.count(Metric.REQUEST_OVER_RATE, rates::refused);
    metrics.watch(Metric.DISK_FREE, disk::usableBytes);
    metrics.watch(Metric.DISK_TOTAL, disk::totalBytes);
    metrics.watch(Metric.DISK_REFUSING, () -> disk.writesAllowed() ? 0 : 1);
    connections.watch(metrics);
    strong.watch(metrics);
    transactions.watch(metrics);
    eventual.watch(metrics);
    metrics.watch(Metric.RAFT_LEADERLESS, status::leaderlessGroups);
    metrics.watch(Metric.RAFT_FAILED, status::failedGroups);
    metrics.watch(Metric.CLUSTER_EPOCH, () -> view.get().epoch());
    metrics.watch(Metric.MOVES_LEFT, () -> view.get().movesLeft());
    metrics.watch(Metric.MIGRATIONS_LEFT, () -> view.get().migrations().size());
    metrics.count(Metric.ACCESS_REFUSED, access::refusals);
    metrics.count(Metric.MIGRATION_BYTES, migrations::copiedBytes);
    metrics.count(Metric.MIGRATION_ATTEMPTS, migrations::attempts);
    metrics.count(Metric.COPIED, status::copiedBytes);
  }
}
