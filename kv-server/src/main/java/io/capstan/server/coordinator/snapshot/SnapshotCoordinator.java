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
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/** The coordinator of snapshot reads and held snapshots. Thread-safe; never blocks. */
public final class SnapshotCoordinator implements SnapshotRunner {
  /** The number of times that a read is repeated because its rows are due to expire. */
  private static final int TICKS_MAX = 2;

  private final Leaders leaders;
  private final ViewCalls calls;
  private final PausedSnapshotPoints paused;
  private final InstantSource clock;
  private final Holds holds;

  public SnapshotCoordinator(
      Leaders leaders,
      ShardCalls shards,
      InstantSource clock,
      Ticker ticker,
      Timers timers,
      LongSupplier randomIds) {
    this.leaders = leaders;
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
        : readOnce(calls.timed(request.stages()), query, firstShard, TICKS_MAX, deadline)
            .thenApply(rows -> result(operation, rows));
  }

  private static List<Transact.Step> steps(Operation operation) {
    return operation.hasTransact()
        ? operation.getTransact().getStepsList()
        : operation.getBatchGet().getKeysList().stream()
            .map(key -> Transact.Step.newBuilder().setGet(Get.newBuilder().setKey(key)).build())
            .toList();
  }

  /**
   * Reads a new snapshot. Only the log can expire a row (state-machine.md R9), so a row that has
   * expired by the clock, or by another shard's time, is read again after a tick.
   */
  private CompletionStage<QueryResult> readOnce(
      ViewCalls timed, SnapshotQuery query, int pivot, int ticksLeft, long deadline) {
    long startMillis = clock.millis();
    return new SnapshotPointSearch<>(
            timed,
            paused,
            query.shards(),
            pivot,
            deadline,
            (point, readViews) ->
                QueryResult.of(query, readViews)
                    .thenApply(rows -> Map.entry(rows, point.timeMillis())))
        .run()
        .thenCompose(
            read ->
                ticksLeft > 0 && read.getKey().expiresBy(Math.max(startMillis, read.getValue()))
                    ? timed
                        .tick(query.shards(), deadline)
                        .thenCompose(done -> readOnce(timed, query, pivot, ticksLeft - 1, deadline))
                    : CompletableFuture.completedFuture(read.getKey()));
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
        .thenCompose(
            handle ->
                QueryResult.of(query, holds.viewsOf(handle, deadline))
                    .whenComplete(
                        (rows, failure) -> {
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
    return result.whenComplete(
        (rows, failure) -> {
          if (failure != null
              && CapstanException.from(failure).failure() == Failure.SNAPSHOT_EXPIRED) {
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
