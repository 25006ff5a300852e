package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.history.RecentChanges;
import io.capstan.index.IndexRange;
import io.capstan.limits.Limits;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.protocol.Feature;
import io.capstan.protocol.OperationTraits;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.Queries;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.coordinator.request.Routing;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.core.Row;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.session.SessionToken;
import io.capstan.v1.BatchGetResult;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.GetResult;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The row lookup of one request, which runs once the read point is known. One thread at a time uses
 * it.
 */
final class StrongLookup {
  /**
   * The collaborators that a node's lookups share.
   *
   * @param uncached passes the lookups that event loops cannot do to the readers, many in one task
   */
  record Environment(
      String self,
      Executor readers,
      InboundQueue uncached,
      Executor rowReaders,
      InstantSource clock,
      Timers timers,
      LockWaits waits,
      RecentChanges<HistoryReads.Watched> recent,
      CoalescedGets gets) {
    HistoryReads history(ShardReplica replica, int incarnation) {
      return new HistoryReads(
          replica.rows().history(), replica.shard().getLineage(), incarnation, recent, readers);
    }
  }

  private final Environment node;
  private final ShardReplica replica;
  private final ServedSlices served;
  private final int incarnation;
  private final OperationRequest request;
  private final long floor;
  private final Level given;
  private final Receipts receipts;
  private final LockQueue locks;
  private final ClusterState state;
  private boolean sawExpiredRow;
  private boolean mayHaveWaited;

  /** The wait for the read point, or null unless the read has yet to resume from one. */
  private Stages.@Nullable Interval waiting;

  /** Executes the request on a snapshot. Null if it must wait for intents instead. */
  private @Nullable Supplier<CompletionStage<SnapshotRunner.Result>> snapshot;

  /** The value of {@code next} beyond which a scan must not read, or empty. */
  private ByteString pageEnd = ByteString.EMPTY;

  StrongLookup(
      Environment node,
      ClusterState state,
      ShardReplica replica,
      Part part,
      Keyspace keyspace,
      OperationRequest request,
      long floor) {
    this.served = new ServedSlices(state.layout(), keyspace, part, replica.rows());
    this.node = node;
    this.state = state;
    this.replica = replica;
    this.incarnation = keyspace.getIncarnation();
    this.request = request;
    this.locks = replica.rows().transactions().locks();
    Level level = Routing.level(request.header(), keyspace);
    this.floor = floor;
    this.given = floor == SessionToken.READ_STRONG ? Level.LEVEL_STRONG : level;
    this.receipts = new Receipts(state, node.self(), request, replica);
  }

  void fallBackTo(Supplier<CompletionStage<SnapshotRunner.Result>> snapshot) {
    this.snapshot = snapshot;
  }

  /** Obtains the read point and then reads, on the calling worker if there was no wait. */
  <T> CompletionStage<T> afterReadPoint(Function<ReadPoint, CompletionStage<T>> read) {
    CompletionStage<ReadPoint> point = begin();
    if (point.toCompletableFuture().isDone() && Threads.mayBlock()) {
      return point.thenCompose(read);
    }
    suspend();
    return point.thenComposeAsync(
        at -> read.apply(resume(at)),
        StrongReads.isSingleRow(request.operation()) ? node.rowReaders() : node.readers());
  }

  /** Records that the read waits for its read point, and then for a thread. */
  void suspend() {
    waiting = request.stages().begin(replica.log().readWait(floor));
  }

  /** Records that the read continues on this thread, and returns its read point. */
  ReadPoint resume(ReadPoint point) {
    if (waiting != null) {
      waiting.endAfter(TimeUnit.MICROSECONDS.toNanos(point.waitedMicros()));
      waiting = null;
    }
    return point;
  }

  CompletionStage<ReadPoint> begin() {
    RequestSpans.noteLevel(request.span(), given);
    boolean reportsBound = request.header().getWantReceipt() && given != Level.LEVEL_STRONG;
    return reportsBound ? readPointWithBound() : readPoint();
  }

  CompletionStage<OperationResponse> unlessLate(ReadPoint point, Ticker ticker) {
    if (request.deadlineNanos() - ticker.nanos() <= 0) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "the read waited until its deadline behind others of its keyspace; send fewer large reads at once");
    }
    return at(point);
  }

  /**
   * Repeats a query that found its index unfinished, once this replica is confirmed as the leader.
   * A follower, which may only be behind, thus redirects the query.
   */
  CompletionStage<OperationResponse> confirmIfBuilding(Throwable failure) {
    return Futures.unwrap(failure) instanceof CapstanException refusal
            && refusal.failure() == Failure.INDEX_BUILDING
        ? replica
            .log()
            .readPoint(Level.LEVEL_STRONG, 0, 0, request.deadlineNanos(), incarnation)
            .thenComposeAsync(this::at, node.readers())
        : CompletableFuture.failedFuture(failure);
  }

  private CompletionStage<ReadPoint> readPoint() {
    if (given == Level.LEVEL_STRONG
        && request.header().getFollowerRead()
        && OperationTraits.allowsFollowerRead(request.operation())
        && state.supports(Feature.FOLLOWER_READS)) {
      return replica.log().followerReadPoint(request.deadlineNanos(), incarnation);
    }
    long boundMillis = request.header().getMaxStalenessMillis();
    return replica.log().readPoint(given, floor, boundMillis, request.deadlineNanos(), incarnation);
  }

  private CompletionStage<ReadPoint> readPointWithBound() {
    if (receipts.regionsOf(served.routed().shard().getReplicasList()).size() > 1) {
      // A bound that only the receipt needs is not worth a wide-area round trip.
      replica.log().requestFreshness();
      return readPoint();
    }
    return replica
        .log()
        .refreshStalenessBound(request.deadlineNanos())
        .thenCompose(
            micros -> readPoint().thenApply(at -> at.withWaitedMicros(micros + at.waitedMicros())));
  }

  CompletionStage<PackedGetsResponse> packed(ReadPoint point, List<ByteString> keys) {
    OwnershipRecord before = replica.rows().ownership();
    return new PackedLookups(replica.rows(), incarnation, node.clock(), keys)
        .read(node.readers(), node.uncached(), request.stages())
        .thenApply(results ->
            served.servedAllSince(before) && !isDeposed(point)
                ? PackedGetsResponse.of(
                    response(point, ByteString.EMPTY, Outcome.newBuilder()).header(), results)
                : PackedGetsResponse.ALL_DEFERRED);
  }

  CompletionStage<OperationResponse> at(ReadPoint point) {
    OperationResponse response = readIfNoIntents(point);
    if (given == Level.LEVEL_STRONG && !point.byLeader()) {
      return CompletableFuture.completedFuture(atFollower(point, response));
    }
    return response != null
        ? afterExpiry(response)
        : readPastIntents(point).thenCompose(this::afterExpiry);
  }

  /** Leaves locked and due rows to the leader, which alone can queue a read fairly, or tick. */
  private OperationResponse atFollower(ReadPoint point, @Nullable OperationResponse unlocked) {
    OperationResponse response = unlocked != null ? unlocked : readIfFree(point, pageClaim(point));
    if (response == null) {
      throw replica.log().redirect("a transaction has locked a row");
    }
    if (sawExpiredRow) {
      throw replica.log().redirect("a row may have expired");
    }
    return response;
  }

  private CompletionStage<OperationResponse> afterExpiry(OperationResponse response) {
    return sawExpiredRow
        ? request
            .stages()
            .during(
                replica.log().writeWait(), replica.log().tick(request.deadlineNanos(), incarnation))
            .thenComposeAsync(this::readPastIntents, node.readers())
        : CompletableFuture.completedFuture(response);
  }

  /** Returns null if the shard has an intent that might affect the read. */
  private @Nullable OperationResponse readIfNoIntents(ReadPoint point) {
    if (request.operation().hasHistoryRead()) {
      return read(point);
    }
    long stamp = locks.stamp();
    OperationResponse response = locks.isFreeSince(stamp) ? read(point) : null;
    return locks.isFreeSince(stamp) ? response : null;
  }

  /**
   * Reads once the intents that the level must observe are resolved (protocols/transactions.md
   * R23).
   */
  private CompletionStage<OperationResponse> readPastIntents(ReadPoint point) {
    Claim claim = pageClaim(point);
    long deadline = request.deadlineNanos();
    LockWaits waits = node.waits().timed(request.stages());
    if (awaitsWriters()) {
      return waits
          .awaitDecided(locks, claim, deadline)
          .thenApply(decided -> {
            if (!decided) {
              throw LockWaits.locked();
            }
            return read(point.withoutBound());
          });
    }
    return switch (given) {
      case LEVEL_STRONG ->
          snapshot == null
              ? waits.read(locks, claim, deadline, () -> read(point))
              : readWithoutWaiting(point, claim, snapshot);
      case LEVEL_BOUNDED ->
          waits
              .awaitResolved(locks, claim, Long.MAX_VALUE, deadline)
              .thenApply(done -> read(point));
      default ->
          waits
              .awaitResolved(locks, claim, floor, deadline)
              .thenApply(done -> read(locks.blocks(claim) ? point.withoutBound() : point));
    };
  }

  /** Reads the rows if no intent is in the way, and otherwise a snapshot (snapshots.md R25). */
  private CompletionStage<OperationResponse> readWithoutWaiting(
      ReadPoint point, Claim claim, Supplier<CompletionStage<SnapshotRunner.Result>> fallback) {
    OperationResponse response = readIfFree(point, claim);
    if (response != null) {
      return CompletableFuture.completedFuture(response);
    }
    sawExpiredRow = false; // the snapshot appends its own tick
    return fallback.get().thenApply(rows -> receipts.snapshot(point, rows));
  }

  /** Returns null if an intent conflicts with the claim at any time during the read. */
  private @Nullable OperationResponse readIfFree(ReadPoint point, Claim claim) {
    try (LockQueue.Ticket ticket = locks.enter(claim, false)) {
      OperationResponse response = ticket.obstacle() == null ? read(point) : null;
      return ticket.wasOvertaken() ? null : response;
    }
  }

  /** Prepares a read among intents, and returns the rows that must be free of them. */
  private Claim pageClaim(ReadPoint point) {
    mayHaveWaited = true;
    if (Scans.isScan(request.operation()) && locks.blocks(claim())) {
      // A trial read finds the end of the page, so that locks beyond it do not matter.
      Outcome page = read(point).outcome();
      pageEnd = (page.hasScan() ? page.getScan() : page.getReverseScan()).getNext();
    }
    return claim();
  }

  private boolean awaitsWriters() {
    return given == Level.LEVEL_SESSION && request.operation().getGet().getAwaitWriters();
  }

  private @Nullable Row rowAfterWait(ByteString key) {
    return awaitsWriters()
        ? locks.latest(replica.rows(), new Claim.Key(incarnation, key))
        : replica.rows().get(incarnation, key);
  }

  private Scan range() {
    Scan scan = Scans.of(request.operation());
    if (pageEnd.isEmpty()) {
      return scan;
    }
    return (request.operation().hasScan()
            ? scan.toBuilder().setEnd(pageEnd)
            : scan.toBuilder().setStart(pageEnd))
        .build();
  }

  private Claim claim() {
    Operation read = request.operation();
    Scan scan = range(); // all keys for a query, since any intent can move a row into its range
    return Scans.readsPage(read)
        ? Claim.range(incarnation, scan.getPrefix(), scan.getStart(), scan.getEnd(), false)
        : Claim.reading(incarnation, OperationTraits.keys(read));
  }

  CompletionStage<OperationResponse> changes(ReadPoint point, Ticker ticker) {
    ReadChanges read = request.operation().getReadChanges();
    CompletionStage<ChangesResult> changes =
        read.hasFeed()
            ? new FeedPoll(
                    new FeedPoll.Environment(node.waits(), ticker, node.timers(), node.readers()),
                    replica,
                    served,
                    request,
                    given)
                .run()
            : node.history(replica, incarnation)
                .changes(read, request.deadlineNanos(), ticker, node.timers())
                .thenApply(page -> HistoryReads.withinMaxBytes(read, page));
    return changes.thenApply(
        page -> response(point, ByteString.EMPTY, Outcome.newBuilder().setReadChanges(page)));
  }

  private OperationResponse read(ReadPoint point) {
    OperationResponse response = served.read(request.operation(), () -> readRows(point));
    if (isDeposed(point)) {
      throw StrongReads.leaderChanged(replica.shard().getId());
    }
    return response;
  }

  /** Returns true if a STRONG read may have seen a later leader's entry (snapshots.md R25). */
  boolean isDeposed(ReadPoint point) {
    return given == Level.LEVEL_STRONG
        && replica.rows().transactions().readViews().isPast(point.term());
  }

  private OperationResponse readRows(ReadPoint point) {
    ByteString version = ByteString.EMPTY;
    Outcome.Builder outcome = Outcome.newBuilder();
    switch (request.operation().getKindCase()) {
      case GET -> {
        ByteString key = request.operation().getGet().getKey();
        GetResult result =
            result(
                mayHaveWaited
                    ? rowAfterWait(key)
                    : node.gets().get(replica.rows(), incarnation, key, point));
        version = result.getVersion();
        outcome.setGet(result);
      }
      case BATCH_GET -> outcome.setBatchGet(batch(request.operation().getBatchGet().getKeysList()));
      case SCAN -> outcome.setScan(scan(range(), ScanOrder.FORWARD));
      case REVERSE_SCAN -> outcome.setReverseScan(scan(range(), ScanOrder.REVERSE));
      case QUERY -> outcome.setQuery(query(request.operation().getQuery()));
      case HISTORY_READ ->
          outcome.setHistoryRead(
              node.history(replica, incarnation)
                  .read(request.operation().getHistoryRead(), node.clock().millis()));
      case PUT,
          DELETE,
          COMPARE_AND_SET,
          INCREMENT,
          TOUCH,
          GET_AND_SET,
          BATCH_WRITE,
          DELETE_RANGE,
          HISTORY_WRITE,
          OPEN_SESSION,
          FIND_OUTCOME,
          TRANSACT,
          READ_CHANGES,
          KIND_NOT_SET ->
          throw new AssertionError(request.operation().getKindCase());
    }
    return response(point, version, outcome);
  }

  private OperationResponse response(ReadPoint point, ByteString version, Outcome.Builder outcome) {
    long seen = Math.max(point.index(), replica.log().visibleIndex());
    return receipts.read(point, given, seen, version, outcome.build());
  }

  private BatchGetResult batch(List<ByteString> keys) {
    var results = BatchGetResult.newBuilder();
    for (Optional<Row> row : replica.rows().getAll(incarnation, keys).rows()) {
      results.addResults(result(row.orElse(null)));
    }
    return results.build();
  }

  private ScanResult scan(Scan scan, ScanOrder order) {
    var range =
        new RowReader.ScanRange(
            incarnation,
            scan.getPrefix(),
            scan.getStart(),
            scan.getEnd(),
            order,
            served.keyFilter());
    RowReader.Page page =
        replica.rows().scan(range, limit(scan.getLimit(), scan.getKeysOnly())).rows();
    var result = ScanResult.newBuilder().setNext(pageEnd);
    for (RowReader.KeyedRow found : page.rows()) {
      result.addRows(pageRow(found.key(), found.row()));
    }
    if (page.next() != null) {
      result.setNext(Scans.next(page.next(), order));
    }
    return result.build();
  }

  private ScanResult query(IndexQuery query) {
    IndexRange range = Queries.range(served.keyspace(), query);
    ByteString tag = query.hasTag() ? query.getTag() : null;
    var scan = new RowReader.IndexScan(incarnation, range, tag, served.keyFilter());
    RowReader.IndexPage page =
        replica.rows().query(scan, limit(query.getLimit(), query.getKeysOnly())).rows();
    var result = ScanResult.newBuilder();
    for (RowReader.IndexedRow found : page.rows()) {
      result.addRows(
          pageRow(found.key(), found.row()).setPosition(range.position(found.sortKey())));
    }
    if (page.last() != null) {
      result.setNext(range.position(page.last()));
    }
    return result.build();
  }

  private static RowReader.ScanLimit limit(int rows, boolean keysOnly) {
    return new RowReader.ScanLimit(Scans.rowsMax(rows), Limits.SCAN_BYTES_MAX, keysOnly);
  }

  private ScanResult.Row.Builder pageRow(ByteString key, Row row) {
    noteExpiry(row);
    return ScanResult.Row.newBuilder()
        .setKey(key)
        .setValue(row.payload())
        .setExpiresAtMillis(row.expiryMillis())
        .setVersion(versionOf(row));
  }

  private GetResult result(@Nullable Row row) {
    if (row == null) {
      return GetResult.getDefaultInstance();
    }
    noteExpiry(row);
    return StrongReads.found(row);
  }

  private void noteExpiry(Row row) {
    sawExpiredRow |= row.expiryMillis() != 0 && !row.isLiveAt(node.clock().millis());
  }

  private static ByteString versionOf(Row row) {
    return UnsafeByteOperations.unsafeWrap(row.version().toBytes());
  }
}
