package io.capstan.server.node;

import io.capstan.runtime.Timers;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.eventual.antientropy.FileRepair;
import io.capstan.server.eventual.ingest.DeferredRows;
import io.capstan.server.eventual.ingest.DeferredWrites;
import io.capstan.server.eventual.ingest.SliceCopier;
import io.capstan.server.eventual.ingest.SliceIngestion;
import io.capstan.server.eventual.ingest.SliceSource;
import io.capstan.server.eventual.merkle.BoundedStampTable;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.replica.ArrivingRows;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.RepairingReplica;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.slice.ConversionSteps;
import io.capstan.server.eventual.slice.EventualSlices;
import io.capstan.server.eventual.slice.RegionRoutes;
import io.capstan.server.eventual.slice.RemoteReplicas;
import io.capstan.server.eventual.slice.SliceArrivals;
import io.capstan.server.eventual.slice.SliceReplicas;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.Placements;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.transport.ReplicaPeers;

/**
 * The wiring of this node's EVENTUAL replica and the proxies of the other nodes' replicas. Quorums,
 * repair, tombstone GC and slice transfers build on them. {@link EventualShards} closes the
 * components.
 */
final class EventualReplicas {
  /** The heap for the writer's queue, and as much again for the rows that reads hold. */
  static final long BUDGET_BYTES =
      Math.max(32L << 20, Math.min(256L << 20, Runtime.getRuntime().maxMemory() / 8));

  final String self;
  final MembershipView view;
  final EventualStorage storage;
  final ReplicaPeers links;
  final EventualThreads threads;
  final PeerTimeout timeout;
  final Placements placements;
  final RemoteReplicas remotes;
  final ReplicaWriter writer;
  final SliceRows rows;
  final EventualSlices slices;
  final LocalReplica own;
  final FileRepair fileRepair;
  final SliceReplicas byNode;
  final RegionRoutes routes;
  final ArrivingRows arriving;
  final SliceArrivals arrivals;
  final SliceCopier.Receiver receiver;

  EventualReplicas(
      ServerConfig config,
      EventualStorage storage,
      MembershipView view,
      ReplicaPeers links,
      SliceSource source,
      ReplicaRuntime runtime,
      EventualThreads threads,
      Substitutes substitutes) {
    this.self = config.node().id();
    this.view = view;
    this.storage = storage;
    this.links = links;
    this.threads = threads;
    timeout =
        new PeerTimeout(
            config.timeouts().requestDeadlineMax(), threads.waiting(), threads.distant());
    placements =
        new Placements(view, runtime.replies(), runtime.diskStalls(), Timers.on(runtime.timers()));
    remotes =
        new RemoteReplicas(
            self,
            runtime.roundTrips(),
            links,
            view,
            placements,
            runtime.ticker(),
            runtime.replies());
    writer =
        new ReplicaWriter(
            threads.writing(),
            storage.rows(),
            runtime.ticker(),
            incarnation -> view.get().isDropped(incarnation),
            storage.closed(),
            incarnation -> view.get().conflictJournal(incarnation),
            substitutes.stampTable(new BoundedStampTable()),
            runtime.replies(),
            threads.fetching(),
            runtime.diskStalls(),
            BUDGET_BYTES);
    writer.trackers().pauseBy(keyspace -> ConversionSteps.pauseOf(view.get(), keyspace));
    rows = new SliceRows(storage.rows());
    arrivals = new SliceArrivals(self, view, storage.completeness());
    slices = new EventualSlices(self, view);
    own =
        new LocalReplica(
            writer,
            rows,
            arrivals::syncWithin,
            threads.reading(),
            threads.summing(),
            storage.full(),
            runtime.ticker());
    fileRepair =
        new FileRepair(
            storage.rows(),
            writer,
            storage.completeness(),
            remotes::forComparison,
            slices::held,
            storage.spareBytes(),
            timeout,
            runtime.ticker(),
            runtime.random(),
            threads.rebuilding(),
            runtime.timers());
    byNode =
        new SliceReplicas(
            self,
            view,
            slices,
            own,
            storage.closed(),
            storage.completeness(),
            fileRepair,
            remotes,
            this::deferring);
    routes = new RegionRoutes(self, view, remotes, byNode::of, runtime.ticker(), runtime.random());
    arriving = new ArrivingRows(byNode.copying());
    SliceIngestion ingestion =
        new SliceIngestion(
            storage.rows(), writer, storage.closed(), timeout, source.segmentBytes());
    receiver =
        new SliceCopier.Receiver(
            source,
            links::isReachable,
            remotes::distanceNanos,
            ingestion,
            byNode.local(),
            storage.operations(),
            runtime.ticker());
  }

  boolean holds(int slice) {
    return view.get().holdersOfSlice(slice).include(self);
  }

  private DeferredWrites deferring(RepairingReplica local) {
    return new DeferredWrites(
        new DeferredRows(storage.rows(), writer, local, arrivals, storage.ioBudget(), timeout),
        storage.closed(),
        local::storeOld);
  }

  void watch(Metrics metrics) {
    metrics.count(Metric.EVENTUAL_CONFLICTS, writer.conflicts()::journalled);
    metrics.count(Metric.EVENTUAL_CONFLICTS_EVICTED, writer.conflicts()::evicted);
    metrics.count(Metric.EVENTUAL_STAMP_CONFLICTS, writer::stampConflicts);
    metrics.count(Metric.EVENTUAL_COMPARED_BYTES, remotes::comparedBytes);
    metrics.watch(Metric.EVENTUAL_INCOMPLETE, () -> storage.hasLostRows() ? 1 : 0);
    metrics.watch(Metric.EVENTUAL_DAMAGED, () -> fileRepair.isCorrupt() ? 1 : 0);
    metrics.count(Metric.EVENTUAL_FILE_REPAIRS, fileRepair::repairs);
  }
}
