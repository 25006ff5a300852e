package io.capstan.server.coordinator.snapshot;

import io.capstan.runtime.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The queue of this node's reads whose rows keep changing in several shards. One snapshot point is
 * taken at a time, after the backoff that the shards demand, and serves all reads that were waiting
 * when it began. Thread-safe.
 */
final class PausedSnapshotPoints {
  private final ViewCalls calls;

  // Guarded by this.
  private List<Reader> waiting = new ArrayList<>();
  private boolean running;

  private record Reader(
      Map<Integer, SnapshotPoint.Leader> leaders,
      Duration limit,
      long deadlineNanos,
      CompletableFuture<Optional<SnapshotPoint>> result) {}

  PausedSnapshotPoints(ViewCalls calls) {
    this.calls = calls;
  }

  /**
   * Returns a later snapshot point of at least the given shards, which the caller must close. Empty
   * if a shard failed, which may be one that only another reader needs, or if no reader has time
   * left.
   */
  CompletionStage<Optional<SnapshotPoint>> next(
      Map<Integer, SnapshotPoint.Leader> leaders, Duration limit, long deadlineNanos) {
    Reader reader = new Reader(leaders, limit, deadlineNanos, new CompletableFuture<>());
    boolean starts;
    synchronized (this) {
      waiting.add(reader);
      starts = !running;
      running = true;
    }
    if (starts) {
      takePoint();
    }
    return reader.result;
  }

  private synchronized List<Reader> takeWaiting() {
    List<Reader> taken = waiting;
    waiting = new ArrayList<>();
    running = !taken.isEmpty();
    return taken;
  }

  private void takePoint() {
    List<Reader> readers = takeWaiting();
    if (readers.isEmpty()) {
      return;
    }
    long now = calls.ticker().nanos();
    if (readers.stream().allMatch(reader -> reader.deadlineNanos - now <= 0)) {
      readers.forEach(reader -> reader.result.complete(Optional.empty()));
      takePoint();
      return;
    }
    Map<Integer, SnapshotPoint.Leader> leaders = new TreeMap<>();
    for (Reader reader : readers) {
      reader.leaders.forEach(
          (shard, leader) -> leaders.merge(shard, leader, (a, b) -> a.term() >= b.term() ? a : b));
    }
    Duration limit = Collections.max(readers.stream().map(Reader::limit).toList());
    SnapshotPoint point = new SnapshotPoint(calls, readers.size());
    Futures.onCompletion(
        point.takePaused(leaders, limit),
        (done, failure) -> {
          calls.timers().schedule(failure == null ? point.backoff() : limit, this::takePoint);
          for (Reader reader : readers) {
            if (failure != null) {
              point.close();
            }
            reader.result.complete(failure == null ? Optional.of(point) : Optional.empty());
          }
        });
  }
}
