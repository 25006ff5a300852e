package io.capstan.server;

import io.capstan.error.CapstanException;
import io.capstan.server.admin.AdminHttp;
import io.capstan.server.admin.AdminPages;
import io.capstan.server.admin.ConsoleApi;
import io.capstan.server.admin.LivenessCheck;
import io.capstan.server.admin.playground.Playground;
import io.capstan.server.api.AdminService;
import io.capstan.server.api.BackupService;
import io.capstan.server.api.KeyValueService;
import io.capstan.server.api.PeerService;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.InFlight;
import io.capstan.server.coordinator.RequestRates;
import io.capstan.server.coordinator.SlowRequests;
import io.capstan.server.coordinator.StrongReads;
import io.capstan.server.eventual.Decisions;
import io.capstan.server.eventual.KnownEpochs;
import io.capstan.server.eventual.MetadataDecisions;
import io.capstan.server.files.DiskGuard;
import io.capstan.server.files.NodeDirectory;
import io.capstan.server.membership.AddressChanges;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.Greeter;
import io.capstan.server.membership.Hellos;
import io.capstan.server.membership.MemberChanges;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.membership.MetadataApplier;
import io.capstan.server.membership.MetadataFollower;
import io.capstan.server.membership.MetadataGroup;
import io.capstan.server.metrics.Metric;
import io.capstan.server.metrics.Metrics;
import io.capstan.server.metrics.RecentRequests;
import io.capstan.server.metrics.WorkerLagProbe;
import io.capstan.server.rebalance.GroupMoves;
import io.capstan.server.rebalance.LeaderBalance;
import io.capstan.server.rebalance.PlacedGroups;
import io.capstan.server.rebalance.PlacementKeeper;
import io.capstan.server.rebalance.Replacements;
import io.capstan.server.rebalance.SliceMoves;
import io.capstan.server.recovery.StoreCheckpoints;
import io.capstan.server.replication.LogDisk;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.clock.PeerClocks;
import io.capstan.server.replication.log.FreshnessHandler;
import io.capstan.server.replication.log.TermCheckHandler;
import io.capstan.server.replication.quorum.PeerTimeout;
import io.capstan.server.replication.quorum.replica.Completeness;
import io.capstan.server.replication.ratis.RaftGroup;
import io.capstan.server.replication.rows.ShardContents;
import io.capstan.server.security.Access;
import io.capstan.server.security.UserAccounts;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.ClusterClock;
import io.capstan.server.strong.LocalShards;
import io.capstan.server.strong.StaleDiskCheck;
import io.capstan.server.strong.StrongRows;
import io.capstan.server.tracing.Tracing;
import io.capstan.server.transport.FormatRanges;
import io.capstan.server.transport.Greeting;
import io.capstan.server.transport.GrpcPeerClient;
import io.capstan.server.transport.PeerClient;
import io.capstan.server.transport.ReplicaLinks;
import io.capstan.server.transport.RunningServer;
import io.capstan.transport.ChannelFactory;
import io.grpc.BindableService;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server node, and the composition root that wires its components.
 *
 * <p>The constructor opens the data directory and the row stores. {@link #start} binds the ports,
 * opens the Raft groups, and forms or joins the cluster in the background. {@link #close} drains
 * requests and shuts down. A fatal error completes {@link #stopped} exceptionally.
 *
 * <p>Thread safety: {@link #start} is called once; {@link #close} may be called from any thread.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final long HOUSEKEEPING_MILLIS = 1000;
  private static final int EVENT_LOOPS = 2;
  private static final long STRAIN_MILLIS = 50;

  private final ServerConfig config;
  private final NodeDirectory directory;
  private final io.capstan.v1.Node self;
  private final ReplicaRuntime runtime;
  private final Substitutes substitutes;

  private final NodeThreads threads = NodeThreads.start();
  private final Metrics metrics = new Metrics();
  private final Readiness readiness = new Readiness(threads.membership(), threads.timer());
  private final RecentRequests requests;
  private final MembershipView view = new MembershipView();
  private final Tracing tracing;
  private final Connections connections;
  private final ChannelFactory channels;
  private final DiskGuard disk;
  private final InFlight inFlight;
  private final RequestRates rates;
  private final StrongReads reads;
  private final StrongRows rows;
  private final RowStore eventualRows;
  private final Completeness completeness;
  private final EventualShards eventual;
  private final Greeting greeting;
  private final Upgrade upgrade;
  private final PeerClient peers;
  private final MetadataGroup metadata;
  private final AddressChanges whereabouts;
  private final StrongShards strong;
  private final LocalShards shards;
  private final WorkerLagProbe strain;
  private final MemberChanges changes;
  private final PlacementKeeper placement;
  private final StoreCheckpoints checkpoints;
  private final NodeStatus status;
  private final LivenessCheck pulse;
  private final Access access;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  // True while the local metadata log may still contain unapplied membership commands.
  private volatile BooleanSupplier recovering = () -> true;
  private volatile boolean member;
  private final AtomicBoolean closing = new AtomicBoolean();
  private volatile @Nullable KeyValueService data;
  private volatile @Nullable PeerService answersPeers;
  private volatile @Nullable RunningServer server;
  private volatile @Nullable AdminHttp admin;
  private volatile @Nullable EtcdListener etcd;

  /**
   * Opens the data directory and the row stores, without binding any port.
   *
   * @throws IOException if a disk operation fails
   * @throws io.capstan.server.files.IdentityException if the directory does not belong to this node
   * @throws io.capstan.server.storage.StoreException if a row store cannot be opened
   */
  public Node(ServerConfig config, Seams seams) throws IOException {
    this.config = config;
    substitutes = seams.substitutes();
    connections = Connections.of(config.security());
    channels = connections.channels();
    String cluster = config.cluster().clusterId();
    String id = config.node().id();

    NodeStorage storage = NodeStorage.open(config, seams, threads.timer());
    directory = storage.directory();
    rows = storage.strong();
    eventualRows = storage.eventual();
    completeness = storage.completeness();
    disk = storage.disk();
    self = Tuning.introduction(config, directory.identity().incarnation());
    tracing = Tracing.start(config.trace().endpoint(), id);
    inFlight =
        new InFlight(config.limits().inFlightBytes(), config.limits().latency(), seams.ticker());
    rates =
        new RequestRates(
            config.limits().keyRate(), config.limits().keyspaceRates(), seams.ticker());

    greeting = new Greeting(cluster, self, FormatRanges.OURS);
    peers =
        new GrpcPeerClient(
            channels,
            view::addresses,
            greeting,
            config.timeouts(),
            seams.ticker(),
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
    reads = new StrongReads(id, threads.workers(), () -> Instant.ofEpochMilli(shardClock.millis()));
    metadata = new MetadataGroup(view, peers, config.timeouts().requestDeadlineMax());
    upgrade =
        new Upgrade(storage.wayBack(), directory, metadata, view, peers, threads.membership());
    metadata.refuseNew(storage.wayBack()::refusal);
    whereabouts =
        new AddressChanges(
            self,
            Tuning.configuredNodes(config),
            view,
            metadata,
            peers,
            seams.ticker(),
            stopped::completeExceptionally);
    strain = new WorkerLagProbe(threads.workers(), seams.ticker());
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
            strain,
            threads);
    shards = strong.local();
    Decisions decisions = new MetadataDecisions(strong.raft(), view, metadata);
    KnownEpochs epochs = members -> Hellos.epochs(peers, members);
    eventual =
        new EventualShards(
            config,
            eventualRows,
            completeness,
            storage.closed(),
            decisions,
            storage.wayBack()::refusal,
            () -> disk.writesAllowed() ? Optional.empty() : Optional.of(disk.refusal()),
            disk::spareBytes,
            view,
            new ReplicaLinks(
                channels,
                view::addresses,
                () -> view.get().epoch(),
                greeting,
                config.timeouts(),
                runtime.ticker(),
                runtime.timers()),
            clocks,
            runtime,
            tracing,
            EventualThreads.start(),
            seams.substitutes());
    changes = new MemberChanges(view, metadata, peers);
    placement =
        new PlacementKeeper(
            view,
            shards,
            new PlacedGroups(id, strong.raft(), metadata, shards::leave, threads.membership()),
            new GroupMoves(id, strong.raft(), view, metadata, runtime.ticker(), threads.moving()),
            new SliceMoves(view, decisions, epochs, strain, runtime.ticker()),
            eventual.transfers(
                decisions,
                epochs,
                PeerTimeout.of(config.timeouts().requestDeadlineMax()),
                strain,
                seams.substitutes()),
            new Replacements(
                config.cluster().replaceAfter(),
                strong.raft(),
                view,
                peers,
                changes,
                runtime.ticker()),
            new LeaderBalance(id, view, shards::logs, peers, runtime.ticker(), threads.moving()));
    requests = new RecentRequests(metrics::requests, seams.ticker());
    status =
        new NodeStatus(
            self,
            view,
            shards,
            strong.restore(),
            eventual,
            strong.raft(),
            strong.states().metadataLineage(),
            shard -> ShardContents.diskBytes(rows.get(), new ShardKeys(shard)),
            disk,
            requests,
            rates,
            metrics.staleness(),
            strong.check()::differences,
            upgrade,
            readiness,
            seams.ticker());
    checkpoints =
        new StoreCheckpoints(
            directory.checkpoints(),
            rows,
            () -> eventualRows,
            shards::log,
            view,
            disk::hasPlenty,
            runtime.ticker(),
            runtime.random());
    pulse = new LivenessCheck(seams.ticker());
    access = new Access(view, seams.clock());
    watch();
  }

  private void watch() {
    metrics.watch(Metric.REQUEST_IN_FLIGHT, inFlight::bytes);
    metrics.watch(Metric.REQUEST_LIMIT, inFlight::operationsMax);
    metrics.count(Metric.REQUEST_COALESCED, reads::coalesced);
    metrics.watch(Metric.REQUEST_HOTTEST_KEY, rates::highestKeyRate);
    metrics.count(Metric.REQUEST_OVER_RATE, rates::refused);
    metrics.watch(Metric.DISK_FREE, disk::usableBytes);
    metrics.watch(Metric.DISK_TOTAL, disk::totalBytes);
    metrics.watch(Metric.DISK_REFUSING, () -> disk.writesAllowed() ? 0 : 1);
    strong.watch(metrics);
    eventual.watch(metrics);
    metrics.watch(Metric.RAFT_LEADERLESS, status::leaderlessGroups);
    metrics.watch(Metric.RAFT_FAILED, status::failedGroups);
    metrics.watch(Metric.CLUSTER_EPOCH, () -> view.get().epoch());
    metrics.watch(Metric.MOVES_LEFT, () -> view.get().movesLeft());
    metrics.count(Metric.ACCESS_REFUSED, access::refusals);
    metrics.count(Metric.COPIED, status::copiedBytes);
  }

  /**
   * Binds the ports and starts serving.
   *
   * @throws IOException if the Raft groups cannot be opened
   * @throws io.capstan.server.config.ConfigException if a port cannot be bound
   */
  public void start() throws IOException {
    String host = config.listen().host();
    ConsoleApi console =
        new ConsoleApi(
            self.getId(),
            view,
            status::status,
            peers::nodeStatus,
            threads.workers(),
            runtime.ticker());
    Playground playground =
        new Playground(
            config,
            view,
            access,
            () -> Optional.ofNullable(data).map(KeyValueService::operations),
            connections.https(),
            threads.workers(),
            runtime.ticker());
    AdminPages pages =
        new AdminPages(metrics::scrape, pulse::notLive, status::notReady, console, playground);
    admin =
        AdminHttp.start(
            new HostPort(host, config.listen().adminPort()),
            config.limits().adminRequests(),
            connections.https(),
            pages);
    var unused = new MetadataApplier(rows.get(), view::advance).restore();
    strong
        .raft()
        // A node with a stale disk must not serve anything.
        .requireLatest(StaleDiskCheck.ask(view.get(), self, peers));
    RunningServer listening =
        connections
            .servers(EVENT_LOOPS, access)
            .start(new HostPort(host, config.listen().port()), services());
    server = listening;
    strong.raft().start();
    view.listen(this::follow);
    strong.freshness().start(config.timeouts().freshnessInterval());
    repeat(this::runHousekeeping);
    pulse.beat(); // From here on, liveness requires the periodic tasks to run.
    repeat(pulse::beat);
    repeat(requests::keep);
    repeat(connections::refresh);
    threads.repeat(threads.purging(), strong.purges()::run, HOUSEKEEPING_MILLIS);
    threads.repeat(Runnable::run, strain::run, STRAIN_MILLIS);
    if (config.etcd().port() != 0) {
      etcd = EtcdListener.start(config, self);
    }
    enter();
    readiness.start(() -> status.notReady().isEmpty(), listening::setServing);
    LOG.info("node {} of cluster {} listens on {}", self.getId(), clusterId(), self.getAddress());
  }

  private void repeat(Runnable task) {
    threads.repeat(threads.membership(), task, HOUSEKEEPING_MILLIS);
  }

  private void follow(ClusterState state) {
    Optional<CapstanException> refusal = state.refusal(self);
    boolean wasMember = member;
    member = state.node(self.getId()).isPresent();
    if (wasMember && !member) {
      stopped.completeExceptionally(ClusterEntry.removed(self.getId()));
    } else if (refusal.isPresent()) {
      stopped.completeExceptionally(refusal.get());
    } else {
      threads.membership().execute(upgrade::follow);
      threads.membership().execute(placement::follow);
      readiness.recheck();
    }
  }

  private List<BindableService> services() {
    Coordinator coordinator =
        new Coordinator(
            self.getId(),
            view,
            eventual.placements(),
            shards::replica,
            disk,
            inFlight,
            rates,
            reads,
            eventual.operations(),
            metrics,
            new SlowRequests(config.log().slowRequests(), eventual.replicaTimes()::longest),
            tracing,
            runtime.ticker());
    Greeter greeter =
        new Greeter(
            greeting,
            ClusterEntry.first(config.cluster()),
            view,
            () -> recovering.getAsBoolean(),
            whereabouts::arrived,
            () -> LeaderBalance.led(shards.logs()).size());
    PeerService peerService =
        new PeerService(
            greeter,
            view,
            metadata,
            new TermCheckHandler(strong.raft(), clusterId())::answer,
            new FreshnessHandler(shards::byLineage, clusterId(), runtime)::answer,
            eventual.requests()::answer,
            request ->
                strong.snapshots().answer(request).toBuilder().setBusy(strain.isHigh()).build(),
            () -> MetadataApplier.replica(rows.get()),
            strong.check()::answer,
            request -> StaleDiskCheck.answer(request, strong.raft(), view.get()),
            runtime.clock(),
            threads.workers());
    answersPeers = peerService;
    UserAccounts users = new UserAccounts(view, metadata, peers, runtime.clock());
    return List.of(
        data(coordinator),
        new AdminService(
            self.getId(), view, metadata, changes, status, access, users, threads.workers()),
        new BackupService(checkpoints, users, access, threads.backup()),
        peerService);
  }

  private KeyValueService data(Coordinator coordinator) {
    KeyValueService service =
        new KeyValueService(
            coordinator,
            access,
            threads.workers(),
            runtime.ticker(),
            config.timeouts(),
            config.limits().streamOperations(),
            substitutes::newFrames);
    data = service;
    return service;
  }

  private void enter() {
    ClusterEntry entry =
        new ClusterEntry(
            config.cluster(),
            self,
            strong.raft(),
            strong.states(),
            view,
            metadata,
            new MetadataFollower(
                clusterId(), self, view, peers, rows, runtime.random(), threads.membership()),
            this::recordLostDisk,
            peers,
            threads.timer(),
            threads.membership());
    boolean wasMember =
        strong
            .raft()
            .group(strong.states().metadataLineage())
            .filter(RaftGroup::hasPeers)
            .isPresent();
    var unused =
        entry
            .start()
            .exceptionally(
                failure -> {
                  stopped.completeExceptionally(failure);
                  return null;
                });
    recovering =
        () ->
            wasMember
                && strong
                    .raft()
                    .group(strong.states().metadataLineage())
                    .filter(RaftGroup::hasUnreadCommands)
                    .isPresent();
  }

  private void recordLostDisk() {
    try {
      completeness.lost("its disk was replaced", runtime.random());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void runHousekeeping() {
    // Retry failed replicas: the cause of the failure may have cleared.
    strong.raft().reopen(rows::reopen);
    upgrade.follow();
    placement.run();
    whereabouts.run();
    strong.restore().begin();
    threads.backup().execute(checkpoints::endIdle);
    strong.check().run(view.get());
    readiness.recheck();
    shards.replicateDrops(view.get());
    shards.tick();
  }

  /** Returns a stage that completes when the node is closed, or fails with a fatal error. */
  public CompletionStage<Void> stopped() {
    return stopped;
  }

  private String clusterId() {
    return greeting.clusterId();
  }

  /**
   * Transfers leadership, stops accepting requests, drains requests in flight, and releases all
   * resources. Only the first call has an effect.
   */
  @Override
  public void close() {
    if (!closing.compareAndSet(false, true)) {
      return;
    }
    LOG.info("Stopping node {}", self.getId());
    close(strong.raft()::handOver);
    closeListeners();
    strong.freshness().close();
    shards.close();
    for (AutoCloseable part :
        List.<AutoCloseable>of(
            checkpoints,
            eventual,
            strong.raft(),
            peers,
            channels,
            disk,
            rows,
            eventualRows,
            directory,
            tracing,
            metrics)) {
      close(part);
    }
    threads.close();
    stopped.complete(null);
  }

  private void closeListeners() {
    Optional.ofNullable(etcd).ifPresent(EtcdListener::close);
    RunningServer listening = server;
    KeyValueService service = data;
    PeerService peerService = answersPeers;
    if (listening != null && service != null && peerService != null) {
      service.endPipelines();
      peerService.endStreams();
      try {
        if (!listening.drain(config.timeouts().drain())) {
          LOG.warn("some calls did not end within {}", config.timeouts().drain());
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      listening.close();
    }
    AdminHttp pages = admin;
    if (pages != null) {
      pages.close();
    }
  }

  private static void close(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) {
      LOG.error("Failed to close {}", part.getClass().getSimpleName(), e);
    }
  }
}
