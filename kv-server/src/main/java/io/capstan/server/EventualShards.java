package io.capstan.server;

import io.capstan.error.CapstanException;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.EventualConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.ClockSkew;
import io.capstan.server.coordinator.EventualOperations;
import io.capstan.server.coordinator.GuardedStamps;
import io.capstan.server.coordinator.Placements;
import io.capstan.server.coordinator.StalenessChecks;
import io.capstan.server.eventual.Decisions;
import io.capstan.server.eventual.EventualSlices;
import io.capstan.server.eventual.KnownEpochs;
import io.capstan.server.eventual.RemoteReplicas;
import io.capstan.server.eventual.SliceDigests;
import io.capstan.server.eventual.TombstoneGc;
import io.capstan.server.eventual.TombstoneGcTask;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.membership.SliceHolders;
import io.capstan.server.metrics.Metric;
import io.capstan.server.metrics.Metrics;
import io.capstan.server.metrics.WorkerLagProbe;
import io.capstan.server.rebalance.SliceTransfers;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.clock.PeerClocks;
import io.capstan.server.replication.clock.SteadyClock;
import io.capstan.server.replication.quorum.PeerTimeout;
import io.capstan.server.replication.quorum.QuorumOperations;
import io.capstan.server.replication.quorum.Replica;
import io.capstan.server.replication.quorum.ReplicaKey;
import io.capstan.server.replication.quorum.ReplicaTimes;
import io.capstan.server.replication.quorum.antientropy.AntiEntropy;
import io.capstan.server.replication.quorum.antientropy.FileRepair;
import io.capstan.server.replication.quorum.antientropy.Rebuild;
import io.capstan.server.replication.quorum.antientropy.Rebuild.Held;
import io.capstan.server.replication.quorum.antientropy.RepairBudget;
import io.capstan.server.replication.quorum.feed.MergeFeeds;
import io.capstan.server.replication.quorum.hints.HintDelivery;
import io.capstan.server.replication.quorum.hints.HintStore;
import io.capstan.server.replication.quorum.purge.Purge;
import io.capstan.server.replication.quorum.remote.ReplicaRequests;
import io.capstan.server.replication.quorum.replica.ArrivingRows;
import io.capstan.server.replication.quorum.replica.ClosedStamps;
import io.capstan.server.replication.quorum.replica.Completeness;
import io.capstan.server.replication.quorum.replica.ConflictPages;
import io.capstan.server.replication.quorum.replica.CountedReplica;
import io.capstan.server.replication.quorum.replica.HeldReplica;
import io.capstan.server.replication.quorum.replica.LocalReplica;
import io.capstan.server.replication.quorum.replica.RepairingReplica;
import io.capstan.server.replication.quorum.replica.RepairingReplica.Part;
import io.capstan.server.replication.quorum.replica.ReplicaWriter;
import io.capstan.server.replication.quorum.replica.SliceRows;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.tracing.Tracing;
import io.capstan.server.transport.ReplicaPeers;
import io.capstan.v1.SliceDigest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The components with which a node serves EVENTUAL keyspaces. This class wires and closes them.
 *
 * <p>Thread safety: safe for concurrent use.
 */
final class EventualShards implements AutoCloseable {
  private static final long QUEUED_BYTES_MAX = 64L << 20;

  private final String self;
  private final MembershipView view;
  private final Tracing tracing;
  private final Placements placements;
  private final EventualThreads threads;
  private final ReplicaWriter writer;
  private final SliceRows rows;
  private final ConflictPages conflicts;
  private final SliceDigests digests;
  private final EventualSlices slices;
  private final ReplicaRequests.Fence fence;
  private final Replica local;
  private final HintStore hints;
  private final ReplicaPeers links;
  private final RemoteReplicas remotes;
  private final QuorumOperations quorum;
  private final HintDelivery delivery;
  private final AntiEntropy convergence;
  private final Completeness completeness;
  private final Ticker ticker;
  private final CountedReplica counted;
  private final ArrivingRows arriving;
  private final Rebuild rebuild;
  private final FileRepair fileRepair;
  private final PeerClocks clocks;
  private final ClockSkew skew;
  private final StalenessChecks checks;
  private final EventualOperations operations;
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
    placements = new Placements(view, runtime.replies(), runtime.timers());
    remotes = new RemoteReplicas(links, view, placements, runtime.ticker());
    writer =
        ReplicaWriter.on(
            threads.writing(),
            rows,
            runtime.ticker(),
            incarnation -> view.get().isDropped(incarnation),
            closed,
            incarnation -> view.get().conflictJournal(incarnation),
            runtime.replies(),
            threads.fetching(),
            QUEUED_BYTES_MAX);
    this.rows = new SliceRows(rows);
    conflicts = new ConflictPages(rows, this.rows);
    slices = new EventualSlices(self, view);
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
    local =
        new RepairingReplica(
            own,
            this::others,
            closed,
            slice -> slices.part(slice, completeness.loss().isPresent()));
    // A slice that has moved away is merged with the other replicas before it is deleted.
    Replica copying =
        new RepairingReplica(own.takingOldRows(), this::others, closed, slice -> Part.SOME);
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
    counted = new CountedReplica(fileRepair.guard(local), completeness);
    arriving = new ArrivingRows(copying);
    digests = new SliceDigests(self, view, this.rows, threads.summing());
    hints =
        new HintStore(
            rows,
            writer,
            eventual.hintRowsMax(),
            eventual.hintBytesMax(),
            () -> full.get().isEmpty());
    quorum =
        new QuorumOperations(
            this::replica,
            substitutes.hintKeeper(hints),
            runtime.ticker(),
            runtime.timers(),
            eventual.hedgeAfter(),
            this::hasRegisters);
    delivery = new HintDelivery(hints, this::replica, runtime.replies(), runtime.timers());
    RepairBudget budget =
        new RepairBudget(eventual.repairBytesPerSecond(), remotes::comparedBytes, ticker, timeout);
    convergence =
        new AntiEntropy(
            new HeldReplica(local, holds),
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
            new HeldReplica(copying, holds),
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
            runtime.replies());
    Duration purgeAfter = Tuning.purgeAfter(config);
    Duration inFlight = Tuning.maxInFlightStampLag(config);
    LongSupplier clock =
        new SteadyClock(
            skew::nowMillis,
            purgeAfter.isZero() ? inFlight : purgeAfter,
            eventual.purgeStartDelay(),
            runtime.ticker());
    LongSupplier youngestMillis = () -> clock.getAsLong() - purgeAfter.toMillis();
    purge =
        new Purge(
            closed,
            () -> completeness.loss().isPresent(),
            writer,
            own,
            local,
            () -> clock.getAsLong() - inFlight.minus(eventual.clockSkewMax()).toMillis(),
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
                node -> replica(node).orElseThrow(),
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

  /** Returns the placement that routes client operations. */
  Placements placements() {
    return placements;
  }

  EventualOperations operations() {
    return operations;
  }

  ReplicaTimes replicaTimes() {
    return quorum.times();
  }

  /** Returns a handler for requests from other coordinators. */
  ReplicaRequests requests() {
    return new ReplicaRequests(counted, fence, tracing, purge);
  }

  /**
   * Creates the component that transfers slices to and from this node. Its transfers stop when this
   * object is closed.
   */
  SliceTransfers transfers(
      Decisions decisions,
      KnownEpochs epochs,
      PeerTimeout timeout,
      WorkerLagProbe strain,
      Substitutes substitutes) {
    return new SliceTransfers(
        self,
        view,
        decisions,
        epochs,
        arriving,
        this::replica,
        rows,
        writer,
        () -> purges.bind(view.get()),
        timeout,
        strain,
        substitutes::arrivingSlices,
        ticker,
        threads.transferring(),
        threads.merging());
  }

  /** Returns the bytes received in slice transfers since the node started. */
  long copiedBytes() {
    return arriving.bytes();
  }

  /** Returns the approximate size of the rows on disk, or 0 while the store is not open. */
  long diskBytes() {
    try {
      return rows.diskBytes();
    } catch (StoreException notOpen) {
      return 0;
    }
  }

  MergeFeeds feeds() {
    return writer.feeds();
  }

  /** Returns this node's conflict journal. */
  ConflictPages conflicts() {
    return conflicts;
  }

  /** Returns the number of pending hints for each target node. */
  Map<String, Long> hints() {
    return hints.pending();
  }

  /** Returns the reason why rows cannot be written, or empty if they can. */
  Optional<String> failure() {
    return writer
        .failure()
        .map(cause -> "rows of EVENTUAL keyspaces cannot be written now: " + cause);
  }

  /**
   * Returns why this node is excluded from quorums and how to recover, or empty if it is not
   * excluded.
   */
  Optional<String> incomplete() {
    return completeness
        .loss()
        .map(
            loss ->
                "the node has lost rows of EVENTUAL keyspaces (%s) and does not count toward quorums until it has rebuilt them from the other replicas%s. If they have lost the rows too, or there are no other replicas, start the node with eventual-accept-loss=%s to continue with the remaining rows"
                    .formatted(
                        loss.found(),
                        rebuild.obstacle().map(why -> " (" + why + ")").orElse(""),
                        loss.id()));
  }

  /**
   * Returns a reason if the node has not yet tried to reach all peers or to read their clocks. An
   * unreachable peer delays readiness only briefly.
   */
  Optional<String> notReady() {
    if (!clocks.hasTried() && reachable() < others().size()) {
      return Optional.of("the node has not connected to all other replicas yet");
    }
    return clocks.isSettled()
        ? Optional.empty()
        : Optional.of("the node has not compared its clock with all other nodes yet");
  }

  /** Computes a digest of each slice that this node holds, over all EVENTUAL keyspaces. */
  CompletionStage<List<SliceDigest>> digest() {
    return digests.take();
  }

  void watch(Metrics metrics) {
    metrics.watch(Metric.EVENTUAL_HINTS, hints::total);
    metrics.watch(Metric.EVENTUAL_HINTS_BYTES, hints::totalBytes);
    metrics.count(Metric.EVENTUAL_HINTS_DROPPED, hints::dropped);
    metrics.count(Metric.EVENTUAL_CONFLICTS, writer.conflicts()::journalled);
    metrics.count(Metric.EVENTUAL_CONFLICTS_EVICTED, writer.conflicts()::evicted);
    metrics.count(Metric.EVENTUAL_STAMP_CONFLICTS, writer::stampConflicts);
    metrics.count(Metric.EVENTUAL_COMPARED_ROWS, convergence::repaired);
    metrics.count(Metric.EVENTUAL_COMPARED_BYTES, remotes::comparedBytes);
    metrics.watch(Metric.EVENTUAL_INCOMPLETE, () -> completeness.loss().isPresent() ? 1 : 0);
    metrics.watch(Metric.EVENTUAL_DAMAGED, () -> fileRepair.isDamaged() ? 1 : 0);
    metrics.count(Metric.EVENTUAL_FILE_REPAIRS, fileRepair::repairs);
    metrics.count(Metric.EVENTUAL_COMPARISONS_FAILED, convergence::failed);
    metrics.watchByPeer(Metric.EVENTUAL_UNCOMPARED_SLICES, convergence::slicesLeft);
    metrics.watchByPeer(Metric.EVENTUAL_AGREEMENT_AGE, convergence::agreementAgeSeconds);
    metrics.watch(Metric.CLOCK_SKEW, () -> clocks.compared().aheadMillis());
    metrics.watch(Metric.STAMP_SKEW, skew::lastMillis);
    metrics.count(Metric.CLOCK_SKEW_REFUSED, skew::refused);
    metrics.watch(Metric.EVENTUAL_REACHABLE, this::reachable);
    purges.watch(metrics);
    checks.setListener(metrics.staleness()::compared);
  }

  private long reachable() {
    return others().stream().filter(quorum::isReachable).count();
  }

  private List<String> others() {
    return view.others(self);
  }

  /**
   * Returns the peers with which this node initiates anti-entropy. The list is empty while the node
   * has lost rows, because the missing rows would appear deleted.
   */
  List<String> comparedMembers() {
    if (completeness.loss().isPresent()) {
      return List.of();
    }
    return others().stream().filter(node -> node.compareTo(self) > 0).toList();
  }

  private Optional<Replica> replica(String node) {
    return Optional.of(node.equals(self) ? counted : remotes.of(node));
  }

  private RepairingReplica.Others others(ReplicaKey key) {
    Held held = slices.held(key.keyspaceIncarnation(), key.slice());
    SliceHolders holders = view.get().holdersOfSlice(key.slice());
    List<Replica> replicas =
        held.others().stream()
            // A node that still awaits the slice lacks rows.
            .filter(node -> !holders.awaitRowsAt(node))
            .flatMap(node -> replica(node).stream())
            .toList();
    return new RepairingReplica.Others(replicas, held.needed());
  }

  /** Returns the response, or throws its error, so that a local call behaves like a remote one. */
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
    convergence.close();
    rebuild.close();
    fileRepair.close();
    quorum.close();
    links.close();
    threads.close();
    writer.close();
  }
}
