package io.capstan.server.coordinator;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Threads;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.v1.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A shard log that records its requests and returns the same outcome for every command. */
public final class FakeShard implements ShardLog {
  /** The arguments of one {@link #readPoint} call. */
  public record Asked(Level level, long floor, long boundMillis) {}

  public final List<Command> written = new ArrayList<>();
  public final List<Asked> asked = new ArrayList<>();

  /** Whether the thread of the last write was one that may block. */
  public volatile boolean writerMayBlock;

  /** The keyspace that each read point and tick was counted against. */
  public final List<Integer> keyspaces = new ArrayList<>();

  private WriteOutcome outcome = WriteOutcome.newBuilder().setApplied(true).build();
  private @Nullable CompletableFuture<Void> gate;
  private Optional<Runnable> tick = Optional.empty();
  private final Map<Long, CompletableFuture<Void>> floorGates = new HashMap<>();
  private long applied = 41;
  private long visible = 42;

  public FakeShard answering(WriteOutcome with) {
    outcome = with;
    return this;
  }

  /** Resets the indexes to those of a newly opened replica. */
  public void hasAppliedNothing() {
    applied = -1;
    visible = -1;
  }

  /** Delays every read until the given future completes. */
  public void readsWaitFor(CompletableFuture<Void> open) {
    gate = open;
  }

  /** Delays the reads with exactly this floor until the returned future completes. */
  public CompletableFuture<Void> delayFloor(long index) {
    return floorGates.computeIfAbsent(index, unused -> new CompletableFuture<>());
  }

  @Override
  public long appliedIndex() {
    return applied;
  }

  /** Makes this replica the leader, and runs the given effect on each tick. */
  public void ticksWith(Runnable effect) {
    tick = Optional.of(effect);
  }

  @Override
  public synchronized CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace) {
    keyspaces.add(keyspace);
    return tick.map(
            effect -> {
              effect.run();
              return CompletableFuture.completedStage(
                  new ReadPoint(
                      43, 3, true, List.of("n1"), ReadPoint.Path.LOG, OptionalLong.of(0), 0));
            })
        .orElseGet(() ->
            CompletableFuture.failedStage(
                CapstanException.of(Failure.NOT_CAUGHT_UP, "nobody leads")));
  }

  @Override
  public synchronized CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
    written.add(command);
    writerMayBlock = Threads.mayBlock();
    return CompletableFuture.completedFuture(new CommandResult(outcome, new LogPosition(3, 40)));
  }

  @Override
  public synchronized CompletionStage<ReadPoint> readPoint(
      Level level, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
    keyspaces.add(keyspace);
    asked.add(new Asked(level, floorIndex, boundMillis));
    if (level == Level.LEVEL_UNSPECIFIED) {
      return CompletableFuture.failedFuture(CapstanException.of(Failure.INTERNAL, "no level"));
    }
    ReadPoint point =
        new ReadPoint(
            applied,
            3,
            true,
            List.of("n1"),
            level == Level.LEVEL_STRONG ? ReadPoint.Path.TERM_CHECK : ReadPoint.Path.LOCAL,
            OptionalLong.empty(),
            0);
    CompletableFuture<Void> wait = floorGates.getOrDefault(floorIndex, gate);
    return wait == null ? CompletableFuture.completedFuture(point) : wait.thenApply(open -> point);
  }

  @Override
  public CompletionStage<ReadPoint> followerReadPoint(long deadlineNanos, int keyspace) {
    return CompletableFuture.completedFuture(
        new ReadPoint(
            41, 3, false, List.of("n1", "n2"), ReadPoint.Path.TERM_CHECK, OptionalLong.of(0), 0));
  }

  @Override
  public long visibleIndex() {
    return visible;
  }
}
