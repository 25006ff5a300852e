package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.PageQuorum;
import io.capstan.server.core.quorum.QuorumRead;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.QuorumWrite;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.observability.tracing.Span;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;

/**
 * The coordinator of quorum operations on EVENTUAL slices. It drives the {@link QuorumWrite},
 * {@link QuorumRead} and {@link PageQuorum} state machines by executing their effects and feeding
 * back the results. Thread-safe.
 */
public final class QuorumOperations implements SliceQuorums, AutoCloseable {
  private final Function<String, Optional<Replica>> replicas;
  private final Access access;
  private final HintKeeper hints;
  private final Ticker ticker;
  private final RoundTrips roundTrips;
  private final Stages stages;
  private final HedgeDelay hedgeDelay;
  private final HedgeDelay pageHedgeDelay;
  private final IntPredicate hasRegisters;
  private final InFlightRuns runs;
  private final SpareCopies spareCopies;
  private final Confirmations confirmations;
  private final LongPredicate memory;

  /**
   * Creates a node's coordinator.
   *
   * @param replicas looks up the replica on a node, including this one; returns empty for a
   *     non-member
   * @param hedgeAfter the interval after which hedged requests are sent to further replicas,
   *     repeatedly
   * @param hasRegisters tests whether a keyspace incarnation holds registers
   */
  public QuorumOperations(
      Function<String, Optional<Replica>> replicas,
      HintKeeper hints,
      Ticker ticker,
      ScheduledExecutorService timers,
      Duration hedgeAfter,
      RoundTrips roundTrips,
      IntPredicate hasRegisters) {
    this.hasRegisters = hasRegisters;
    this.replicas = replicas;
    this.access = Access.DIRECT;
    this.hints = hints;
    this.ticker = ticker;
    this.roundTrips = roundTrips;
    this.stages = Stages.NONE;
    this.hedgeDelay = HedgeDelay.ofPointReads(hedgeAfter, ticker.nanos());
    this.pageHedgeDelay = HedgeDelay.ofPages(hedgeAfter, ticker.nanos());
    this.runs = new InFlightRuns(ticker, timers);
    this.spareCopies = new SpareCopies(timers);
    this.confirmations = new Confirmations(ticker);
    this.memory = bytes -> true;
  }

  /**
   * The way in which a view reaches replicas.
   *
   * @param sharesResponses whether another quorum of the same write may await a response
   */
  private record Access(
      BiFunction<String, Replica, Replica> decorator,
      Function<List<String>, Optional<WriteRoute>> routes,
      boolean sharesResponses) {
    static final Access DIRECT =
        new Access((node, replica) -> replica, nodes -> Optional.empty(), false);

    Access wrapped(BiFunction<String, Replica, Replica> wrapper, boolean shares) {
      return new Access(
          (node, replica) -> wrapper.apply(node, decorator.apply(node, replica)),
          routes,
          sharesResponses || shares);
    }
  }

  /** Creates a per-request view of a coordinator that wraps each node's replica. */
  private QuorumOperations(QuorumOperations all, BiFunction<String, Replica, Replica> wrapper) {
    this(all, all.access.wrapped(wrapper, false), all.memory, all.hedgeDelay);
  }

  private QuorumOperations(
      QuorumOperations all, Access access, LongPredicate memory, HedgeDelay hedgeDelay) {
    this(all, access, memory, hedgeDelay, all.stages);
  }

  private QuorumOperations(
      QuorumOperations all,
      Access access,
      LongPredicate memory,
      HedgeDelay hedgeDelay,
      Stages stages) {
    this.replicas = all.replicas;
    this.access = access;
    this.memory = memory;
    this.hints = all.hints;
    this.ticker = all.ticker;
    this.roundTrips = all.roundTrips;
    this.stages = stages;
    this.hedgeDelay = hedgeDelay;
    this.pageHedgeDelay = all.pageHedgeDelay;
    this.hasRegisters = all.hasRegisters;
    this.runs = all.runs;
    this.spareCopies = all.spareCopies;
    this.confirmations = all.confirmations;
  }

  @Override
  public SliceQuorums under(Span request) {
    return request.isTraced()
        ? new QuorumOperations(
            this, (node, replica) -> TracedReplica.forCoordinator(replica, node, request))
        : this;
  }

  @Override
  public SliceQuorums timed(Stages request) {
    return request.isOn() ? new QuorumOperations(this, access, memory, hedgeDelay, request) : this;
  }

  @Override
  public SliceQuorums storingOnce() {
    Map<String, StoreOnceReplica.Sent> sent = new HashMap<>();
    Access once =
        access.wrapped((node, replica) -> new StoreOnceReplica(replica, node, sent), true);
    return new QuorumOperations(this, once, memory, hedgeDelay);
  }

  /** Returns a view whose writes take the route for their replicas, if there is one. */
  public QuorumOperations routedBy(Function<List<String>, Optional<WriteRoute>> routes) {
    return new QuorumOperations(
        this, new Access(access.decorator(), routes, false), memory, hedgeDelay);
  }

  /** Returns true if a keyspace has a write, or a read of one row, that has no result yet. */
  public boolean isBusy(int keyspaceIncarnation) {
    return runs.anyMatch(
        run -> run instanceof QuorumRun<?> quorum && quorum.mayWrite(keyspaceIncarnation));
  }

  /** Reports the replicas that routed writes still await, with the ticker time of each write. */
  public void forEachUnacknowledged(ObjLongConsumer<String> action) {
    runs.forEach(run -> {
      if (run instanceof RoutedWriteRun write) {
        write.forEachUnacknowledged(action);
      }
    });
  }

  @Override
  public SliceQuorums charging(LongPredicate memory) {
    return new QuorumOperations(this, access, memory, hedgeDelay);
  }

  @Override
  public SliceQuorums unsynced() {
    return new QuorumOperations(
        this,
        (node, replica) ->
            new ForwardingReplica(replica) {
              @Override
              public CompletionStage<Optional<Row>> read(ReplicaKey key) {
                return readUnsynced(key);
              }

              @Override
              public CompletionStage<Confirmation<Optional<Row>>> confirm(
                  ReplicaKey key, Leaf leaf) {
                return replica.confirm(key, leaf);
              }
            });
  }

  /** Charges the request for received rows, and returns false if they must be dropped. */
  boolean charge(long bytes) {
    return memory.test(bytes);
  }

  static CapstanException outOfMemory() {
    return CapstanException.of(
        Failure.OVERLOADED,
        "the rows of the reads in flight fill this node's budget for them; send fewer large reads at once, or give the node a larger heap");
  }

  /**
   * Returns the error message fragment that suggests a smaller quorum, or an empty string if none
   * is possible. Registers always need a majority.
   */
  String advice(ReplicaKey key, QuorumRule needed) {
    return needed.isAnyOne() || hasRegisters.test(key.keyspaceIncarnation())
        ? ""
        : "with a smaller quorum, or ";
  }

  @Override
  public CompletionStage<WriteResult> write(
      ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
    return writeAll(List.of(new ReplicaWrite(key, row)), needed, deadlineNanos)
        .thenApply(PackedWriteResult::shared);
  }

  @Override
  public CompletionStage<PackedWriteResult> writeAll(
      List<ReplicaWrite> rows, QuorumRule needed, long deadlineNanos) {
    WriteRun run = newWrite(rows, needed, deadlineNanos);
    run.begin(needed.replicas());
    runs.add(run); // An earlier sweep would find nothing pending, and end the write.
    return run.result();
  }

  private WriteRun newWrite(List<ReplicaWrite> rows, QuorumRule needed, long deadlineNanos) {
    Optional<WriteRoute> route = access.routes().apply(needed.replicas());
    if (route.isPresent()) {
      return new RoutedWriteRun(this, rows, needed, route.get(), deadlineNanos);
    }
    boolean localSuffices =
        needed.isAnyOne() && !sharesResponses() && isLocal(needed.replicas().get(0));
    return localSuffices
        ? new LocalWriteRun(this, rows, needed, spareCopies, deadlineNanos)
        : new WriteRun(this, rows, new QuorumWrite(needed), deadlineNanos);
  }

  @Override
  public CompletionStage<ReadResult> read(
      ReplicaKey key,
      QuorumRule needed,
      QuorumRule settled,
      SessionFloor floor,
      long deadlineNanos) {
    QuorumRead read = new QuorumRead(needed, settled, floor);
    ReadRun run = new ReadRun(this, key, read, deadlineNanos);
    var result = run.result();
    runs.add(run);
    run.begin();
    return result;
  }

  @Override
  public CompletionStage<Map<String, RowPage>> pages(
      PageRequest request, Collection<QuorumRule> needs, long deadlineNanos) {
    long millis = Math.max(1, Duration.ofNanos(deadlineNanos - ticker.nanos()).toMillis());
    PageRequest limited = request.within(millis);
    QuorumOperations scans = new QuorumOperations(this, access, memory, pageHedgeDelay);
    return request.inline() && needs.size() == 1 && needs.iterator().next().isAnyOne()
        ? scans.nearestPage(limited, needs.iterator().next(), deadlineNanos)
        : scans.readInBulk(
            replica -> replica.page(limited), RowPage::footprint, needs, deadlineNanos);
  }

  /** Reads one replica's page, without a state machine or timer if the nearest responds at once. */
  private CompletionStage<Map<String, RowPage>> nearestPage(
      PageRequest request, QuorumRule need, long deadlineNanos) {
    Function<Replica, CompletionStage<RowPage>> read = replica -> replica.page(request);
    String nearest = need.replicas().get(0);
    CompletableFuture<RowPage> page = ask(nearest, read).toCompletableFuture();
    if (page.isDone() && !page.isCompletedExceptionally()) {
      return charge(page.join().footprint())
          ? CompletableFuture.completedFuture(Map.of(nearest, page.join()))
          : CompletableFuture.failedFuture(outOfMemory());
    }
    BulkReadRun<RowPage> run =
        new BulkReadRun<>(
            this, read, RowPage::footprint, new PageQuorum(List.of(need)), deadlineNanos);
    var result = run.result();
    run.beginAfter(nearest, page);
    runs.add(run);
    return result;
  }

  @Override
  public CompletionStage<AgreedRows> readAgreed(
      List<ReplicaKey> keys, QuorumRule needed, long deadlineNanos) {
    CompletionStage<AgreedRows> agreed =
        needed.isAnyOne()
            ? readNearest(keys, needed, deadlineNanos)
            : readConfirmed(keys, needed, deadlineNanos);
    return agreed.exceptionally(noQuorum -> AgreedRows.none());
  }

  private CompletionStage<AgreedRows> readNearest(
      List<ReplicaKey> keys, QuorumRule need, long deadlineNanos) {
    String nearest = need.replicas().get(0);
    Function<Replica, CompletionStage<KeyRows>> read = replica -> replica.readAll(keys);
    CompletionStage<KeyRows> first = ask(nearest, read);
    return first.toCompletableFuture().isDone()
        ? first.thenApply(rows -> new AgreedRows(rows, Set.of(nearest)))
        : readAfter(first, read, need, deadlineNanos).thenApply(AgreedRows::of);
  }

  /** Reads the local rows first, even if that needs a worker, so that peers only confirm them. */
  private CompletionStage<AgreedRows> readConfirmed(
      List<ReplicaKey> keys, QuorumRule need, long deadlineNanos) {
    ConfirmedRead read = new ConfirmedRead(confirmations, keys);
    String nearest = need.replicas().get(0);
    var responses =
        !Threads.mayBlock() && isLocal(nearest) && need.counts(nearest)
            ? readAfter(ask(nearest, read::readAll), read::readAll, need, deadlineNanos)
            : readInBulk(read::readAll, KeyRows::footprint, List.of(need), deadlineNanos);
    return responses.whenComplete((rows, failure) -> read.release()).thenApply(AgreedRows::of);
  }

  private CompletionStage<Map<String, KeyRows>> readAfter(
      CompletionStage<KeyRows> nearest,
      Function<Replica, CompletionStage<KeyRows>> read,
      QuorumRule need,
      long deadlineNanos) {
    BulkReadRun<KeyRows> run =
        new BulkReadRun<>(
            this, read, KeyRows::footprint, new PageQuorum(List.of(need)), deadlineNanos);
    var result = run.result();
    run.beginWithOne(need.replicas().get(0), nearest);
    runs.add(run);
    return result;
  }

  private boolean isLocal(String node) {
    return replicas.apply(node).filter(Replica::isLocal).isPresent();
  }

  private <T> CompletionStage<Map<String, T>> readInBulk(
      Function<Replica, CompletionStage<T>> request,
      ToLongFunction<T> footprint,
      Collection<QuorumRule> needs,
      long deadlineNanos) {
    BulkReadRun<T> run =
        new BulkReadRun<>(this, request, footprint, new PageQuorum(needs), deadlineNanos);
    var result = run.result();
    runs.add(run);
    run.begin();
    return result;
  }

  public boolean isReachable(String node) {
    return replicas.apply(node).filter(Replica::isReachable).isPresent();
  }

  /** Returns true if the node appears reachable and has disk space for the row. */
  boolean canStore(String node, Row row) {
    return replicas
        .apply(node)
        .filter(replica -> replica.isReachable() && replica.hasRoomFor(row))
        .isPresent();
  }

  long hedgeNanos() {
    return hedgeDelay.nanos(now());
  }

  long roundTripNanos(String node) {
    return roundTrips.nanos(node);
  }

  long now() {
    return ticker.nanos();
  }

  /** Begins the request's wait for a replica to store rows. */
  Stages.Interval awaitStore(String node) {
    return stages.begin(isLocal(node) ? Wait.LOG_SYNC : new Wait.Peer(node));
  }

  public Confirmations confirmations() {
    return confirmations;
  }

  boolean sharesResponses() {
    return access.sharesResponses();
  }

  Replica decorate(String node, Replica replica) {
    return access.decorator().apply(node, replica);
  }

  Replica replica(String node) {
    Replica replica =
        replicas
            .apply(node)
            .orElseThrow(() ->
                CapstanException.of(Failure.UNAVAILABLE, "node " + node + " is not a member"));
    return decorate(node, replica);
  }

  /**
   * Sends a request to a node's replica. The stage fails immediately if the node is unreachable.
   */
  <T> CompletionStage<T> ask(String node, Function<Replica, CompletionStage<T>> call) {
    try {
      Replica replica = replica(node);
      if (!replica.isLocal()) {
        spareCopies.release(); // otherwise a read would repair the rows that they carry
      }
      if (replica.isReachable()) {
        long sentNanos = ticker.nanos();
        Stages.Interval asked =
            stages.begin(replica.isLocal() ? Wait.READ : new Wait.Peer(node), sentNanos);
        return call.apply(replica)
            .whenComplete((answer, failure) -> {
              long now = now();
              asked.endAt(now);
              hedgeDelay.answered(node, sentNanos, now);
            });
      }
      throw CapstanException.of(Failure.UNAVAILABLE, node + " cannot be reached");
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  void keep(String node, ReplicaKey key, Row row) {
    hints.keep(node, key, row);
  }

  /** Stops delaying copies, so that they reach the peers while the node drains. */
  public void beginShutdown() {
    spareCopies.close();
  }

  @Override
  public void close() {
    beginShutdown();
    runs.close();
  }
}
