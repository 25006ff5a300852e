package io.capstan.server.coordinator.snapshot;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.LogFloor;
import io.capstan.log.v1.SnapshotHandle;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.coordinator.strong.SnapshotRunner;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.BatchGetResult;
import io.capstan.v1.CutPosition;
import io.capstan.v1.Get;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/** The coordinator of snapshot reads and held snapshots. Thread-safe; never blocks. */
public final class SnapshotCoordinator implements SnapshotRunner {
  /** The number of times that a read is repeated because its rows are due to expire. */
  private static final int TICKS_MAX = 2;

  private final Leaders leaders;
  private final ViewCalls calls;
  private final LocalSnapshots local;
  private final PausedSnapshotPoints paused;
  private final InstantSource clock;
  private final Holds holds;

  public SnapshotCoordinator(
      Leaders leaders,
      ShardCalls shards,
      LocalSnapshots local,
      InstantSource clock,
      Ticker ticker,
      Timers timers,
      LongSupplier randomIds) {
    this.leaders = leaders;
    this.local = local;
    this.calls = new ViewCalls(shards, ticker, timers);
    this.paused = new PausedSnapshotPoints(calls);
    this.clock = clock;
    this.holds = new Holds(calls, paused, new HeldReleases(calls), randomIds);
  }

  @Override
  public CompletionStage<Result> read(ClusterState state, Part first, OperationRequest request) {
    int firstShard = first.shard().getId();
    leaders.requireLeading(firstShard);
    long now = calls.ticker().nanos();
    // Leaves time to tell the client what failed.
    long deadline = now + (request.deadlineNanos() - now) / 8 * 7;
    Operation operation = request.operation();
    Transact transact = operation.getTransact();
    if (!transact.getSnapshot().isEmpty() || transact.getRelease()) {
      return useHeld(state, request, deadline);
    }
    SnapshotQuery query =
        Scans.readsPage(operation)
            ? SnapshotQuery.ofScan(state, request.header(), operation, first)
            : SnapshotQuery.of(
                state, request.header(), steps(operation), SnapshotHandles.parts(state.layout()));
    return transact.getHoldMillis() > 0
        ? holdAndRead(state, query, request, deadline)
        : readOnce(state, query, firstShard, request.stages(), deadline)
            .thenApply(rows -> result(operation, rows));
  }

  private static List<Transact.Step> steps(Operation operation) {
    return operation.hasTransact()
        ? operation.getTransact().getStepsList()
        : operation.getBatchGet().getKeysList().stream()
            .map(key -> Transact.Step.newBuilder().setGet(Get.newBuilder().setKey(key)).build())
            .toList();
  }

  /** Reads a new snapshot, from this node's replicas if they can provide it. */
  private CompletionStage<QueryResult> readOnce(
      ClusterState state, SnapshotQuery query, int pivot, Stages stages, long deadline) {
    Read read = new Read(calls.timed(stages), query, pivot, deadline);
    long startMillis = clock.millis();
    return local
        .read(state, query, deadline, stages)
        .thenCompose(result ->
            result.isPresent()
                ? afterExpiry(read, result.get(), startMillis, TICKS_MAX)
                : readAtLeaders(read, TICKS_MAX));
  }

  private record Read(ViewCalls calls, SnapshotQuery query, int pivot, long deadline) {}

  private CompletionStage<QueryResult> readAtLeaders(Read read, int ticksLeft) {
    long startMillis = clock.millis();
    return new SnapshotPointSearch<>(
            read.calls,
            paused,
            read.query.shards(),
            read.pivot,
            read.deadline,
            (point, readViews) ->
                QueryResult.of(read.query, readViews)
                    .thenApply(rows -> new TimedResult(rows, point.timeMillis())))
        .run()
        .thenCompose(result -> afterExpiry(read, result, startMillis, ticksLeft));
  }

  /**
   * Reads again after a tick if a row has expired by the clock, or by another shard's time. Only
   * the log can expire a row (state-machine.md R9).
   */
  private CompletionStage<QueryResult> afterExpiry(
      Read read, TimedResult result, long startMillis, int ticksLeft) {
    return ticksLeft > 0 && result.rows().expiresBy(Math.max(startMillis, result.timeMillis()))
        ? read.calls
            .tick(read.query.shards(), read.deadline)
            .thenCompose(done -> readAtLeaders(read, ticksLeft - 1))
        : CompletableFuture.completedFuture(result.rows());
  }

  /** Returns the log positions of all shards at one instant, and keeps no views. */
  public CompletionStage<List<CutPosition>> positions(ShardLayout layout, long deadlineNanos) {
    BackupPositions positions = new BackupPositions(layout);
    return new SnapshotPointSearch<>(
            calls, paused, positions.shards(), 0, deadlineNanos, positions::read)
        .run();
  }

  @Override
  public void discard(OperationRequest request, Result result) {
    ByteString snapshot = result.outcome().getTransact().getSnapshot();
    if (request.operation().getTransact().getHoldMillis() > 0 && !snapshot.isEmpty()) {
      holds.release(SnapshotHandles.parse(snapshot));
    }
  }

  private CompletionStage<Result> holdAndRead(
      ClusterState state, SnapshotQuery query, OperationRequest request, long deadline) {
    return holds
        .take(state, query, request, deadline)
        .thenCompose(handle ->
            QueryResult.of(query, holds.viewsOf(handle, deadline))
                .whenComplete((rows, failure) -> {
                  if (failure != null || !rows.isApplied()) {
                    holds.release(handle);
                  }
                })
                .thenApply(rows -> result(with(handle, rows.toProto()), rows.floors())));
  }

  private static TransactResult.Builder with(SnapshotHandle handle, TransactResult.Builder result) {
    return result.getApplied()
        ? result.setSnapshot(handle.toByteString()).setProvisional(handle.getProvisional())
        : result;
  }

  private CompletionStage<Result> useHeld(
      ClusterState state, OperationRequest request, long deadline) {
    Transact transact = request.operation().getTransact();
    if (transact.getSnapshot().isEmpty()) {
      return holds.abandon(state.layout(), request).thenApply(done -> result(applied(), List.of()));
    }
    SnapshotHandle handle = SnapshotHandles.parse(transact.getSnapshot());
    if (transact.getRelease()) {
      return holds.release(handle).thenApply(done -> result(applied(), List.of()));
    }
    CompletionStage<Result> result =
        transact.getConfirm()
            ? holds
                .confirm(handle, deadline)
                .thenApply(kept -> result(with(kept, applied()), List.of()))
            : readHeld(state, request, handle, deadline);
    return result.whenComplete((rows, failure) -> {
      if (failure != null && CapstanException.from(failure).failure() == Failure.SNAPSHOT_EXPIRED) {
        holds.release(handle); // the other shards' views are of no use now
      }
    });
  }

  private CompletionStage<Result> readHeld(
      ClusterState state, OperationRequest request, SnapshotHandle handle, long deadline) {
    List<Transact.Step> steps = request.operation().getTransact().getStepsList();
    SnapshotQuery query = SnapshotQuery.of(state, request.header(), steps, handle.getPartsList());
    query.keyspaces().forEach(keyspace -> SnapshotHandles.requireCovered(handle, keyspace));
    for (int shard : query.shards()) {
      if (state.isLost(SnapshotHandles.node(handle, shard))) {
        return CompletableFuture.failedFuture(
            ReadViewTable.expired(new ReadViewTable.Id(shard, handle.getId())));
      }
    }
    return holds
        .confirm(handle, deadline)
        .thenCombine(
            QueryResult.of(query, holds.viewsOf(handle, deadline)),
            (kept, rows) ->
                result(
                    handle.getProvisional() ? with(kept, rows.toProto()) : rows.toProto(),
                    rows.floors()));
  }

  private static TransactResult.Builder applied() {
    return TransactResult.newBuilder().setApplied(true);
  }

  private static Result result(Operation operation, QueryResult rows) {
    if (operation.hasTransact()) {
      return result(rows.toProto(), rows.floors());
    }
    if (Scans.readsPage(operation)) {
      return new Result(
          Scans.outcome(rows.toProto().getResults(0).getPage(), operation), rows.floors());
    }
    BatchGetResult.Builder batch = BatchGetResult.newBuilder();
    rows.toProto().getResultsList().forEach(step -> batch.addResults(step.getRow()));
    return new Result(Outcome.newBuilder().setBatchGet(batch).build(), rows.floors());
  }

  private static Result result(TransactResult.Builder result, List<LogFloor> floors) {
    return new Result(Outcome.newBuilder().setTransact(result).build(), floors);
  }
}
