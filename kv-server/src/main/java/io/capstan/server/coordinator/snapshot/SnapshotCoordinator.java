package io.capstan.server.coordinator.snapshot;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.LogFloor;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotHandle;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.coordinator.strong.SnapshotRunner;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.BatchGetResult;
import io.capstan.v1.CutPosition;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.SliceRange;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/** The coordinator of snapshot reads and held snapshots. Thread-safe; never blocks. */
public final class SnapshotCoordinator implements SnapshotRunner {
  /** The number of times that a read is repeated because its rows are due to expire. */
  private static final int TICKS_MAX = 2;

  private static final SnapshotCommand TICK = SnapshotCommand.newBuilder().setTick(true).build();

  private final Leaders leaders;
  private final PinCalls calls;
  private final PausedCuts paused;
  private final InstantSource clock;
  private final LongSupplier randomIds;

  public SnapshotCoordinator(
      Leaders leaders,
      ShardCalls shards,
      InstantSource clock,
      Ticker ticker,
      Timers timers,
      LongSupplier randomIds) {
    this.leaders = leaders;
    this.calls = new PinCalls(shards, ticker, timers);
    this.paused = new PausedCuts(calls);
    this.clock = clock;
    this.randomIds = randomIds;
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
    if (!transact.getSnapshot().isEmpty()) {
      return readHeld(state, request, deadline);
    }
    SnapshotQuery query =
        Scans.isScan(operation)
            ? SnapshotQuery.ofScan(state, request.header(), operation, first)
            : SnapshotQuery.of(
                state, request.header(), steps(operation), SnapshotHandles.parts(state.layout()));
    return transact.getHoldMillis() > 0
        ? holdAndRead(state.layout(), query, transact, deadline)
        : readOnce(query, firstShard, TICKS_MAX, deadline)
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
      SnapshotQuery query, int pivot, int ticksLeft, long deadline) {
    long startMillis = clock.millis();
    return new CutSearch<>(
            calls,
            paused,
            query.shards(),
            pivot,
            deadline,
            (cut, pins) ->
                QueryResult.of(query, pins).thenApply(rows -> Map.entry(rows, cut.timeMillis())))
        .run()
        .thenCompose(
            read ->
                ticksLeft > 0 && read.getKey().expiresBy(Math.max(startMillis, read.getValue()))
                    ? tick(query.shards(), deadline)
                        .thenCompose(done -> readOnce(query, pivot, ticksLeft - 1, deadline))
                    : CompletableFuture.completedFuture(read.getKey()));
  }

  private CompletionStage<?> tick(Set<Integer> shards, long deadline) {
    return PinCalls.each(shards, shard -> calls.send(shard, TICK, deadline));
  }

  private CompletionStage<SnapshotHandle> holdPins(
      ShardLayout layout, Set<Integer> shards, int millis, Cut cut, PinReader pins) {
    var parts = SnapshotHandle.newBuilder().setId(randomIds.getAsLong());
    Map<Integer, SliceRange> slices = new TreeMap<>();
    for (SnapshotHandle.Part part : SnapshotHandles.parts(layout)) {
      int shard = part.getShard();
      slices.put(shard, part.getSlices());
      parts.addParts(part.toBuilder().setNode(shards.contains(shard) ? cut.node(shard) : ""));
    }
    SnapshotHandle handle = parts.build();
    var hold = SnapshotCommand.Hold.newBuilder().setId(handle.getId()).setMillis(millis);
    return PinCalls.each(
            shards,
            shard ->
                pins.send(
                    shard, SnapshotCommand.newBuilder().setHold(hold.setSlices(slices.get(shard)))))
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                release(handle);
              }
            })
        .thenApply(done -> handle);
  }

  /** Returns the log positions of all shards at one instant, and keeps no pins. */
  public CompletionStage<List<CutPosition>> positions(ShardLayout layout, long deadlineNanos) {
    CutPositions positions = new CutPositions(layout);
    return new CutSearch<>(calls, paused, positions.shards(), 0, deadlineNanos, positions::read)
        .run();
  }

  /** Releases a held snapshot on the reachable nodes. The stage never fails. */
  private CompletionStage<?> release(SnapshotHandle handle) {
    return PinCalls.each(
        handle.getPartsList().stream()
            .filter(part -> !part.getNode().isEmpty())
            .map(SnapshotHandle.Part::getShard)
            .toList(),
        shard -> calls.release(shard, SnapshotHandles.node(handle, shard), handle.getId()));
  }

  private CompletionStage<Result> holdAndRead(
      ShardLayout layout, SnapshotQuery query, Transact request, long deadline) {
    List<Integer> keyspaces =
        query.keyspaces().stream().map(Keyspace::getIncarnation).distinct().toList();
    Set<Integer> shards = query.shards();
    if (!request.getHoldStepsOnly()) {
      SnapshotHandles.parts(layout).forEach(part -> shards.add(part.getShard()));
    }
    var search =
        new CutSearch<>(
            calls,
            paused,
            shards,
            0,
            deadline,
            (cut, pins) -> holdPins(layout, shards, request.getHoldMillis(), cut, pins));
    return tick(shards, deadline)
        .thenCompose(done -> search.run())
        .thenApply(handle -> handle.toBuilder().addAllKeyspaceIncarnations(keyspaces).build())
        .thenCompose(
            handle ->
                QueryResult.of(query, pinsOf(handle, deadline))
                    .whenComplete(
                        (rows, failure) -> {
                          if (failure != null || !rows.isApplied()) {
                            release(handle);
                          }
                        })
                    .thenApply(
                        rows ->
                            result(
                                rows.toProto()
                                    .setSnapshot(
                                        rows.isApplied()
                                            ? handle.toByteString()
                                            : ByteString.EMPTY),
                                rows.floors())));
  }

  private CompletionStage<Result> readHeld(
      ClusterState state, OperationRequest request, long deadline) {
    Transact transact = request.operation().getTransact();
    SnapshotHandle handle = SnapshotHandles.parse(transact.getSnapshot());
    if (transact.getRelease()) {
      return release(handle)
          .thenApply(done -> result(TransactResult.newBuilder().setApplied(true), List.of()));
    }
    SnapshotQuery query =
        SnapshotQuery.of(state, request.header(), transact.getStepsList(), handle.getPartsList());
    query.keyspaces().forEach(keyspace -> SnapshotHandles.requireCovered(handle, keyspace));
    for (int shard : query.shards()) {
      if (state.isLost(SnapshotHandles.node(handle, shard))) {
        release(handle);
        throw PinTable.expired(new PinTable.Id(shard, handle.getId()));
      }
    }
    return QueryResult.of(query, pinsOf(handle, deadline))
        .whenComplete(
            (rows, failure) -> {
              if (failure != null
                  && CapstanException.from(failure).failure() == Failure.SNAPSHOT_EXPIRED) {
                release(handle); // the other shards' pins are of no use now
              }
            })
        .thenApply(rows -> result(request.operation(), rows));
  }

  /** All rows of a held snapshot were validated when it was taken. */
  private PinReader pinsOf(SnapshotHandle handle, long deadline) {
    return (shard, command) ->
        calls.send(
            shard,
            command.setId(handle.getId()).setNode(SnapshotHandles.node(handle, shard)).build(),
            deadline);
  }

  private static Result result(Operation operation, QueryResult rows) {
    if (operation.hasTransact()) {
      return result(rows.toProto(), rows.floors());
    }
    if (Scans.isScan(operation)) {
      return new Result(
          Scans.outcome(rows.toProto().getResults(0).getPage(), Scans.order(operation)),
          rows.floors());
    }
    BatchGetResult.Builder batch = BatchGetResult.newBuilder();
    rows.toProto().getResultsList().forEach(step -> batch.addResults(step.getRow()));
    return new Result(Outcome.newBuilder().setBatchGet(batch).build(), rows.floors());
  }

  private static Result result(TransactResult.Builder result, List<LogFloor> floors) {
    return new Result(Outcome.newBuilder().setTransact(result).build(), floors);
  }
}
