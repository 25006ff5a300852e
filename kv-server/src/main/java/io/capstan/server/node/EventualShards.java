package io.capstan.server.node;

import io.capstan.peer.v1.RepairRequest;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.cluster.load.ReceivedFiles;
import io.capstan.server.cluster.load.SliceLoader;
import io.capstan.server.cluster.placement.ArrivingSlices;
import io.capstan.server.cluster.placement.DepartedSlices;
import io.capstan.server.cluster.placement.SliceMerger;
import io.capstan.server.cluster.placement.SliceTransfers;
import io.capstan.server.config.EventualConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.EventualOperations;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.coordinator.eventual.GuardedStamps;
import io.capstan.server.coordinator.eventual.StalenessChecks;
import io.capstan.server.eventual.ingest.SliceCopier;
import io.capstan.server.eventual.ingest.SliceSource;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTree;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.remote.ReplicaRequests;
import io.capstan.server.eventual.remote.WriteRelay;
import io.capstan.server.eventual.replica.ConflictPages;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.EventualInspection;
import io.capstan.server.eventual.slice.EventualStatus;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.eventual.slice.RegionHints;
import io.capstan.server.eventual.slice.RegionLag;
import io.capstan.server.eventual.slice.SliceArrivals;
import io.capstan.server.eventual.slice.SliceDigests;
import io.capstan.server.eventual.slice.TombstoneGcTask;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.Placements;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.transport.ReplicaPeers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;

/** The wiring of the components with which a node serves EVENTUAL keyspaces. Thread-safe. */
final class EventualShards implements AutoCloseable {
  private final Ticker ticker;
  private final PeerClocks clocks;
  private final EventualReplicas replicas;
  private final EventualTrees trees;
  private final EventualQuorums quorums;
  private final EventualRepair repair;
  private final ClockSkew skew;
  private final StalenessChecks checks;
  private final EventualOperations operations;
  private final EventualStatus status;
  private final ReplicaRequests requests;
  private final TombstoneGcTask purges;
  private final EventualIndexing indexing;
  private final EventualConversions conversions;

  /**
   * Wires the components and starts connecting to the other members.
   *
   * @param storage has the row store, which stays open until {@link #closeStore}
   * @param decisions proposes cluster-wide decisions
   * @param links connections to the other members' replicas; closed with this object
   * @param clocks the other members' clocks; closed with this object
   * @param threads background threads; closed with this object
   */
  EventualShards(
      ServerConfig config,
      EventualStorage storage,
      Decisions decisions,
      MembershipView view,
      ReplicaPeers links,
      SliceSource source,
      PeerClocks clocks,
      ReplicaRuntime runtime,
      Tracing tracing,
      EventualThreads threads,
      Substitutes substitutes) {
    EventualConfig eventual = config.eventual();
    this.ticker = runtime.ticker();
    this.clocks = clocks;
    replicas =
        new EventualReplicas(config, storage, view, links, source, runtime, threads, substitutes);
    trees = EventualTrees.start(replicas, runtime);
    quorums = EventualQuorums.start(eventual, replicas, runtime, substitutes);
    repair = EventualRepair.start(eventual, replicas, quorums.delivery(), runtime, substitutes);
    Timers timers = Timers.on(runtime.timers());
    RegionLag lag =
        new RegionLag(
            replicas.self,
            view,
            replicas.remotes,
            quorums.hints(),
            quorums.operations(),
            this::repair,
            ticker,
            timers);
    quorums.hints().observe(lag);
    clocks.onFirstReading(runtime.events()::availabilityChanged);
    skew = new ClockSkew(clocks, eventual.clockSkewMax(), config.timeouts().requestDeadlineMax());
    checks =
        new StalenessChecks(
            replicas.placements,
            quorums.operations(),
            skew,
            ticker,
            runtime.replies(),
            eventual.stalenessChecks());
    operations =
        new EventualOperations(
            replicas.self,
            replicas.placements,
            substitutes.sliceQuorums(quorums.operations()),
            skew,
            substitutes.writeStamps(
                new GuardedStamps(skew, new Stamper(runtime.random())), runtime.clock()),
            checks,
            runtime.roundTrips(),
            ticker,
            runtime.replies(),
            runtime.timers(),
            EventualReplicas.BUDGET_BYTES);
    status =
        new EventualStatus(
            replicas.self,
            view,
            replicas.writer,
            replicas.rows,
            replicas.arriving,
            quorums.hints(),
            storage.completeness(),
            repair.rebuild(),
            lag,
            quorums.operations(),
            clocks);
    EventualGc gc = new EventualGc(config, replicas, skew, clocks, runtime);
    requests =
        new ReplicaRequests(
            substitutes.answeringReplica(replicas.byNode.counted()),
            substitutes.fence(replicas.slices::check),
            replicas.slices::checkStore,
            tracing,
            gc.participant(),
            new WriteRelay(links::replicate, timers),
            this::repair);
    purges = gc.start(decisions, requests);
    indexing = new EventualIndexing(replicas, runtime.timers());
    conversions = new EventualConversions(replicas, this::isWriting, runtime);
    view.listen(this::follow);
  }

  private void follow(ClusterState state) {
    try {
      replicas.threads.bookkeeping().execute(() -> purges.follow(state));
    } catch (RejectedExecutionException closed) {
      return; // The metadata group outlives this object when the node stops.
    }
    replicas.writer.removeDropped();
    quorums.hints().keepFor(RegionHints.targets(replicas.view));
  }

  private boolean isWriting(int keyspace) {
    return operations.hasLargeWrites(keyspace) || quorums.operations().isBusy(keyspace);
  }

  EventualConversions conversions() {
    return conversions;
  }

  void setRepairRate(long bytesPerSecond) {
    repair.budget().setRate(bytesPerSecond);
  }

  private boolean repair(RepairRequest request) {
    List<String> nodes = request.getNodesList();
    return repair
        .antiEntropy()
        .repairWithin(
            Duration.ofMillis(request.getAgeMillis()),
            peer -> nodes.contains(peer) || nodes.contains(replicas.self));
  }

  SliceArrivals arrivals() {
    return replicas.arrivals;
  }

  Map<KeyspaceSlice, MerkleTree> trees() {
    return replicas.writer.trees().present();
  }

  Placements placements() {
    return replicas.placements;
  }

  EventualOperations operations() {
    return operations;
  }

  EventualStatus status() {
    return status;
  }

  void beginShutdown() {
    quorums.operations().beginShutdown();
  }

  /** Returns the handler for requests from other coordinators. */
  ReplicaRequests requests() {
    return requests;
  }

  List<String> comparedMembers() {
    return EventualRepair.comparedMembers(replicas);
  }

  EventualInspection newInspection(BackgroundScans scans, Timers timers) {
    return new EventualInspection(
        replicas.writer.feeds(),
        new ConflictPages(replicas.storage.rows(), replicas.rows),
        new SliceDigests(
            replicas.self,
            replicas.view,
            replicas.rows,
            replicas.byNode.local()::hasBacklog,
            scans),
        timers);
  }

  SliceLoader newLoader(ReceivedFiles files) {
    return new SliceLoader(
        files,
        replicas.slices,
        replicas.receiver.ingestion(),
        replicas.own,
        replicas.writer,
        replicas.storage.rows(),
        replicas.storage.completeness());
  }

  /** Creates the component that transfers slices to and from this node until {@link #close}. */
  SliceTransfers newTransfers(
      Decisions decisions, KnownEpochs epochs, WorkerLagProbe workerLag, Substitutes substitutes) {
    String self = replicas.self;
    MembershipView view = replicas.view;
    PeerTimeout timeout = replicas.timeout;
    SliceMerger merger =
        new SliceMerger(
            self,
            view,
            replicas.arriving,
            replicas.byNode::of,
            new SliceCopier(
                replicas.receiver,
                SliceSource.Purpose.MOVE,
                replicas.arriving::add,
                replicas.threads.merging()),
            replicas.writer,
            timeout,
            workerLag,
            ticker);
    return new SliceTransfers(
        view,
        new DepartedSlices(self, view, merger, replicas.rows, replicas.writer, timeout, ticker),
        new ArrivingSlices(
            self,
            decisions,
            epochs,
            merger,
            () -> purges.recordBeforeServing(view.get()),
            timeout,
            substitutes::arrivingSlices,
            ticker,
            replicas.threads.merging()),
        replicas.threads.transferring());
  }

  void watch(Metrics metrics) {
    replicas.watch(metrics);
    metrics.watch(Metric.EVENTUAL_TREE_BYTES, replicas.writer.trees()::bytes);
    quorums.watch(metrics);
    repair.watch(metrics);
    metrics.watch(Metric.CLOCK_SKEW, () -> clocks.compared().aheadMillis());
    metrics.watch(Metric.STAMP_SKEW, skew::lastMillis);
    metrics.count(Metric.CLOCK_SKEW_REFUSED, skew::refused);
    metrics.watch(Metric.EVENTUAL_REACHABLE, status::reachable);
    purges.watch(metrics);
    indexing.watch(metrics);
    checks.setListener(metrics.staleness()::compared);
  }

  /** Closes the row store and saves its Merkle trees. Call this after {@link #close}. */
  void closeStore() {
    trees.closeStoreAndSave();
  }

  @Override
  public void close() {
    clocks.close();
    purges.close();
    indexing.close();
    quorums.delivery().close();
    trees.close();
    repair.close();
    replicas.fileRepair.close();
    quorums.operations().close();
    replicas.links.close();
    replicas.threads.close();
    replicas.writer.close();
  }
}
