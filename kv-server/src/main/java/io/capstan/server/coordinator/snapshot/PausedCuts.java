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
 * The queue of this node's reads whose rows keep changing in several shards. One cut is taken at a
 * time, after the backoff that the shards demand, and serves all reads that were waiting when it
 * began. Thread-safe.
 */
final class PausedCuts {
  private final PinCalls calls;

  // Guarded by this.
  private List<Reader> waiting = new ArrayList<>();
  private boolean running;

  private record Reader(
      Map<Integer, Cut.Leader> leaders,
      Duration limit,
      long deadlineNanos,
      CompletableFuture<Optional<Cut>> result) {}

  PausedCuts(PinCalls calls) {
    this.calls = calls;
  }

  /**
   * Returns a later cut of at least the given shards, which the caller must close. Empty if a shard
   * failed, which may be one that only another reader needs, or if no reader has time left.
   */
  CompletionStage<Optional<Cut>> next(
      Map<Integer, Cut.Leader> leaders, Duration limit, long deadlineNanos) {
    Reader reader = new Reader(leaders, limit, deadlineNanos, new CompletableFuture<>());
    boolean starts;
    synchronized (this) {
      waiting.add(reader);
      starts = !running;
      running = true;
    }
    if (starts) {
      takeCut();
    }
    return reader.result;
  }

  private synchronized List<Reader> takeWaiting() {
    List<Reader> taken = waiting;
    waiting = new ArrayList<>();
    running = !taken.isEmpty();
    return taken;
  }

  private void takeCut() {
    List<Reader> readers = takeWaiting();
    if (readers.isEmpty()) {
      return;
    }
    long now = calls.ticker().nanos();
    if (readers.stream().allMatch(reader -> reader.deadlineNanos - now <= 0)) {
      readers.forEach(reader -> reader.result.complete(Optional.empty()));
      takeCut();
      return;
    }
    Map<Integer, Cut.Leader> leaders = new TreeMap<>();
    for (Reader reader : readers) {
      reader.leaders.forEach(
          (shard, leader) -> leaders.merge(shard, leader, (a, b) -> a.term() >= b.term() ? a : b));
    }
    Duration limit = Collections.max(readers.stream().map(Reader::limit).toList());
    Cut cut = new Cut(calls, readers.size());
    Futures.onCompletion(
        cut.takePaused(leaders, limit),
        (done, failure) -> {
          calls.timers().schedule(failure == null ? cut.backoff() : limit, this::takeCut);
          for (Reader reader : readers) {
            if (failure != null) {
              cut.close();
            }
            reader.result.complete(failure == null ? Optional.of(cut) : Optional.empty());
          }
        });
  }
}
