package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.clock.ExpiryClock;
import io.capstan.server.cluster.clock.PeerClocks;
import io.capstan.server.cluster.clock.SteadyClock;
import io.capstan.server.cluster.metadata.MembershipView;
import io.capstan.server.cluster.placement.SliceTransfers;
import io.capstan.server.coordinator.EventualOperations;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.coordinator.eventual.GuardedStamps;
import io.capstan.server.coordinator.eventual.StalenessChecks;
import io.capstan.server.coordinator.request.Placements;
import io.capstan.server.eventual.antientropy.AntiEntropy;
import io.capstan.server.eventual.antientropy.FileRepair;
import io.capstan.server.eventual.antientropy.Rebuild;
import io.capstan.server.eventual.antientropy.RepairBudget;
import io.capstan.server.eventual.crdt.CrdtFolder;
import io.capstan.server.eventual.crdt.CrdtHints;
import io.capstan.server.eventual.hints.HintDelivery;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.purge.Purge;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.QuorumOperations;
import io.capstan.server.eventual.quorum.ReplicaTimes;
import io.capstan.server.eventual.remote.ReplicaRequests;
import io.capstan.server.eventual.replica.ArrivingRows;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.ConflictPages;
import io.capstan.server.eventual.replica.HeldReplica;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.EventualSlices;
import io.capstan.server.eventual.slice.EventualStatus;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.eventual.slice.RemoteReplicas;
import io.capstan.server.eventual.slice.SliceDigests;
import io.capstan.server.eventual.slice.SliceReplicas;
import io.capstan.server.eventual.slice.TombstoneGc;
import io.capstan.server.eventual.slice.TombstoneGcTask;
import io.capstan.server.node.config.EventualConfig;
import io.capstan.server.node.config.ServerConfig;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.metrics.WorkerLagProbe;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.transport.ReplicaPeers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The wiring of the components with which a node serves EVENTUAL keyspaces. Thread-safe. */
final class EventualShards implements AutoCloseable {
  /** The heap for the writer's queue, and as much again for the rows that reads hold. */
  private static final long BUDGET_BYTES =
      Math.max(32L << 20, Math.min(256L << 20, Runtime.getRuntime().maxMemory() / 8));

  private final String self;
  private final MembershipView view;
  private final Tracing tracing;
  private final Placements placements;
  private final EventualThreads threads;
  private final ReplicaWriter writer;
  private final SliceRows rows;
  private final ReplicaRequests.Fence fence;
  private final SliceReplicas replicas;
  private final HintStore hints;
  private final ReplicaPeers links;
  private final RemoteReplicas remotes;
  private final QuorumOperations quorum;
  private final HintDelivery delivery;
  private final AntiEntropy antiEntropy;
  private final Completeness completeness;
  private final Ticker ticker;
  private final ArrivingRows arriving;
  private final Rebuild rebuild;
  private final FileRepair fileRepair;
  private final PeerClocks clocks;
  private final ClockSkew skew;
  private final StalenessChecks checks;
  private final EventualOperations operations;
  private final EventualStatus status;
  private final Purge purge;
  private final TombstoneGcTask purges;

  /**
   * Wires the components and starts connecting to the other members.
   *
   * @param rows the row store, which the caller closes after this object
   * @param completeness tracks whether the store has lost rows
   * @param closed the stamps up to which old rows are rejected
   * @param decisions proposes cluster-wide decisions
   * @param newRefused supplies the error for features that release 1 does not support, or empty if
   *     they are allowed
   * @param full supplies the reason why the disk cannot take more rows, or empty if it can
   * @param spareBytes supplies the free disk space beyond the reserve
   * @param links connections to the other members' replicas; closed with this object
   * @param clocks the other members' clocks; closed with this object
   * @param threads background threads; closed with this object
   */
  EventualShards(
      ServerConfig config,
      RowStore rows,
      Completeness completeness,
      ClosedStamps closed,
      Decisions decisions,
      Supplier<Optional<CapstanException>> newRefused,
      Supplier<Optional<String>> full,
      LongSupplier spareBytes,
      MembershipView view,
      ReplicaPeers links,
      PeerClocks clocks,
      ReplicaRuntime runtime,
      Tracing tracing,
      EventualThreads threads,
      Substitutes substitutes) {
    EventualConfig eventual = config.eventual();
    this.self = config.node().id();
    this.view = view;
    this.tracing = tracing;
    this.links = links;
    this.threads = threads;
    PeerTimeout timeout =
        new PeerTimeout(config.timeouts().requestDeadlineMax(), threads.waiting());
    placements = new Placements(view, runtime.replies(), runtime.diskStalls(), runtime.timers());
    remotes = new RemoteReplicas(links, view, placements, runtime.ticker(), runtime.replies());
    writer =
        new ReplicaWriter(
            threads.writing(),
            rows,
            runtime.ticker(),
            incarnation -> view.get().isDropped(incarnation),
            closed,
            incarnation -> view.get().conflictJournal(incarnation),
            runtime.replies(),
            threads.fetching(),
            runtime.diskStalls(),
            BUDGET_BYTES);
    this.rows = new SliceRows(rows);
    EventualSlices slices = new EventualSlices(self, view);
    fence = substitutes.fence(slices::check);
    LocalReplica own =
        new LocalReplica(
            writer,
            this.rows,
            this::syncWithin,
            threads.reading(),
            threads.summing(),
            full,
            runtime.ticker());
    IntPredicate holds = slice -> view.get().holdersOfSlice(slice).include(self);
    this.completeness = completeness;
    this.ticker = runtime.ticker();
    fileRepair =
        new FileRepair(
            rows,
            writer,
            completeness,
            remotes::forComparison,
            slices::held,
            spareBytes,
            timeout,
            runtime.ticker(),
            runtime.random(),
            threads.rebuilding(),
            runtime.timers());
    replicas =
        new SliceReplicas(self, view, slices, own, closed, completeness, fileRepair, remotes);
    arriving = new ArrivingRows(replicas.copying());
    hints =
        new HintStore(
            rows,
            writer,
            eventual.hintRowsMax(),
            eventual.hintBytesMax(),
            () -> full.get().isEmpty());
    quorum =
        new QuorumOperations(
            replicas::of,
            CrdtHints.keeper(substitutes.hintKeeper(hints)),
            runtime.ticker(),
            runtime.timers(),
            eventual.hedgeAfter(),
            this::hasRegisters);
    CrdtHints crdtHints =
        new CrdtHints(
            own,
            key -> view.get().purgedMillis(key.keyspaceIncarnation(), key.slice()),
            runtime.replies());
    delivery =
        new HintDelivery(
            hints,
            node -> replicas.of(node).map(crdtHints::target),
            runtime.clock()::millis,
            runtime.replies(),
            runtime.timers());
    RepairBudget budget =
        new RepairBudget(eventual.repairBytesPerSecond(), remotes::comparedBytes, ticker, timeout);
    antiEntropy =
        new AntiEntropy(
            new HeldReplica(replicas.local(), holds),
            remotes::forComparison,
            node -> substitutes.comparedSlices(slices.compared(node)),
            this::comparedMembers,
            eventual.compareInterval(),
            timeout,
            budget,
            runtime.ticker(),
            threads.comparing(),
            runtime.timers());
    rebuild =
        new Rebuild(
            completeness,
            new HeldReplica(replicas.copying(), holds),
            remotes::forComparison,
            () -> slices.held().map(substitutes::rebuiltSlices),
            timeout,
            budget,
            runtime.ticker(),
            threads.rebuilding(),
            runtime.timers());
    this.clocks = clocks;
    clocks.onFirstReading(runtime.events()::availabilityChanged);
    skew = new ClockSkew(clocks, eventual.clockSkewMax(), config.timeouts().requestDeadlineMax());
    checks =
        new StalenessChecks(
            placements,
            quorum,
            skew,
            runtime.ticker(),
            runtime.replies(),
            eventual.stalenessChecks());
    operations =
        new EventualOperations(
            self,
            placements,
            substitutes.sliceQuorums(quorum),
            skew,
            substitutes.writeStamps(
                new GuardedStamps(skew, new Stamper(runtime.random())), runtime.clock()),
            checks,
            runtime.ticker(),
            runtime.replies(),
            runtime.timers(),
            BUDGET_BYTES);
    status =
        new EventualStatus(
            self,
            view,
            writer,
            this.rows,
            new ConflictPages(rows, this.rows),
            new SliceDigests(self, view, this.rows, threads.summing()),
            arriving,
            hints,
            completeness,
            rebuild,
            quorum,
            clocks);
    Duration purgeAfter = Tuning.purgeAfter(config);
    Duration inFlight = Tuning.maxInFlightStampLag(config);
    LongSupplier clock =
        new SteadyClock(
            skew::nowMillis,
            purgeAfter.isZero() ? inFlight : purgeAfter,
            eventual.purgeStartDelay(),
            runtime.ticker());
    LongSupplier youngestMillis = () -> clock.getAsLong() - purgeAfter.toMillis();
    ExpiryClock expiry =
        new ExpiryClock(
            skew::nowMillis, clocks, eventual.clockSkewMax(), eventual.purgeStartDelay(), ticker);
    purge =
        new Purge(
            closed,
            () -> completeness.loss().isPresent(),
            writer,
            own,
            replicas.local(),
            new CrdtFolder(
                replicas::folding,
                skew::nowMillis,
                eventual.clockSkewMax().multipliedBy(2),
                new Stamper(runtime.random()),
                runtime.replies()),
            () -> clock.getAsLong() - inFlight.minus(eventual.clockSkewMax()).toMillis(),
            // Release 2 shows expiry marks as deletes in watches, and they fail its GC rounds.
            () -> view.get().supports(Feature.EXPIRY_MARKS) ? expiry.expiredMillis() : 0,
            newRefused,
            timeout,
            runtime.ticker(),
            threads.summing());
    ReplicaRequests requests = requests();
    purges =
        new TombstoneGcTask(
            closed,
            purge,
            new TombstoneGc(
                view,
                decisions,
                closed,
                youngestMillis,
                purgeAfter,
                (node, request) ->
                    node.equals(self)
                        ? requests.answer(request.build()).thenApply(EventualShards::accepted)
                        : links.replicate(node, request.setEpoch(view.get().epoch())),
                node -> replicas.of(node).orElseThrow(),
                timeout,
                runtime.ticker(),
                runtime.random()),
            youngestMillis,
            purgeAfter,
            slices::held,
            threads.purging(),
            runtime.timers());
    view.listen(
        state -> {
          threads.summing().execute(() -> purges.follow(state));
          writer.removeDropped();
          hints.keepFor(view.addresses().keySet());
        });
  }

  Placements placements() {
    return placements;
  }

  EventualOperations operations() {
    return operations;
  }

  EventualStatus status() {
    return status;
  }

  ReplicaTimes replicaTimes() {
    return quorum.times();
  }

  /** Returns a handler for requests from other coordinators. */
  ReplicaRequests requests() {
    return new ReplicaRequests(replicas.counted(), fence, tracing, purge);
  }

  /** Creates the component that transfers slices to and from this node until {@link #close}. */
  SliceTransfers transfers(
      Decisions decisions,
      KnownEpochs epochs,
      PeerTimeout timeout,
      WorkerLagProbe workerLag,
      Substitutes substitutes) {
    return new SliceTransfers(
        self,
        view,
        decisions,
        epochs,
        arriving,
        replicas::of,
        rows,
        writer,
        () -> purges.bind(view.get()),
        timeout,
        workerLag,
        substitutes::arrivingSlices,
        ticker,
        threads.transferring(),
        threads.merging());
  }

  void watch(Metrics metrics) {
    metrics.watch(Metric.EVENTUAL_HINTS, hints::total);
    metrics.watch(Metric.EVENTUAL_HINTS_BYTES, hints::totalBytes);
    metrics.count(Metric.EVENTUAL_HINTS_DROPPED, hints::dropped);
    metrics.count(Metric.EVENTUAL_CONFLICTS, writer.conflicts()::journalled);
    metrics.count(Metric.EVENTUAL_CONFLICTS_EVICTED, writer.conflicts()::evicted);
    metrics.count(Metric.EVENTUAL_STAMP_CONFLICTS, writer::stampConflicts);
    metrics.count(Metric.EVENTUAL_COMPARED_ROWS, antiEntropy::repaired);
    metrics.count(Metric.EVENTUAL_COMPARED_BYTES, remotes::comparedBytes);
    metrics.watch(Metric.EVENTUAL_INCOMPLETE, () -> completeness.loss().isPresent() ? 1 : 0);
    metrics.watch(Metric.EVENTUAL_DAMAGED, () -> fileRepair.isCorrupt() ? 1 : 0);
    metrics.count(Metric.EVENTUAL_FILE_REPAIRS, fileRepair::repairs);
    metrics.count(Metric.EVENTUAL_COMPARISONS_FAILED, antiEntropy::failed);
    metrics.watchByPeer(Metric.EVENTUAL_UNCOMPARED_SLICES, antiEntropy::slicesLeft);
    metrics.watchByPeer(Metric.EVENTUAL_AGREEMENT_AGE, antiEntropy::agreementAgeSeconds);
    metrics.watch(Metric.CLOCK_SKEW, () -> clocks.compared().aheadMillis());
    metrics.watch(Metric.STAMP_SKEW, skew::lastMillis);
    metrics.count(Metric.CLOCK_SKEW_REFUSED, skew::refused);
    metrics.watch(Metric.EVENTUAL_REACHABLE, status::reachable);
    purges.watch(metrics);
    checks.setListener(metrics.staleness()::compared);
  }

  /**
   * Returns the peers with which this node initiates anti-entropy. The list is empty while the node
   * has lost rows, because the missing rows would appear deleted.
   */
  List<String> comparedMembers() {
    if (completeness.loss().isPresent()) {
      return List.of();
    }
    return view.others(self).stream().filter(node -> node.compareTo(self) > 0).toList();
  }

  /** Returns the response or throws its error, so that a local call behaves like a remote one. */
  private static ReplicaAnswer accepted(ReplicaAnswer answer) {
    if (answer.hasError()) {
      throw CapstanException.from(answer.getError());
    }
    return answer;
  }

  private boolean hasRegisters(int incarnation) {
    return view.get().eventual(incarnation).getLinearizableRegister();
  }

  private Duration syncWithin(int incarnation) {
    return Duration.ofMillis(view.get().eventual(incarnation).getOptions().getSyncIntervalMillis());
  }

  @Override
  public void close() {
    clocks.close();
    purges.close();
    delivery.close();
    antiEntropy.close();
    rebuild.close();
    fileRepair.close();
    quorum.close();
    links.close();
    threads.close();
    writer.close();
  }
}
