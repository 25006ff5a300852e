package io.capstan;

import io.capstan.client.contention.AttemptBudget;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The compare-and-set loop of one row, which serves a client's waiting calls in order, with one
 * {@link CombinedAttempt} at a time. The queue ends when it is empty.
 *
 * <p>Thread safety: the monitor guards the waiting calls, and no call ends while it is held. The
 * budget and the conflict count belong to the loop.
 */
final class RowQueue {
  static final int CALLS_MAX = 10_000;
  private static final int ATTEMPT_CALLS_MAX = 256;

  /** A pause takes at most the time that a waiting call has left, divided by this. */
  private static final int PAUSE_DIVISOR = 4;

  private final RowQueues queues;
  private final RowId row;
  private final Deque<ReadModifyWrite> waiting = new ArrayDeque<>();
  private final AttemptBudget budget = new AttemptBudget();

  /** Completes when a second call arrives. Until then, nothing needs a timeout of its own. */
  private final CompletableFuture<Boolean> shared = new CompletableFuture<>();

  private @Nullable CompletableFuture<Boolean> pause;
  private boolean started;
  private boolean ended;
  private int conflicts;

  RowQueue(RowQueues queues, RowId row) {
    this.queues = queues;
    this.row = row;
  }

  /** Adds a call, or fails it if the queue is full. Returns false if the queue has ended. */
  boolean offer(ReadModifyWrite call) {
    boolean first;
    boolean added;
    synchronized (this) {
      if (ended) {
        return false;
      }
      first = !started;
      started = true;
      added = hasRoom() && waiting.add(call);
      if (pause != null) {
        endAfter(pause, longestPause(call));
      }
    }
    if (!added) {
      call.fail(overloaded());
    } else if (first) {
      whenShared(call::startTimer);
      advance(0);
    } else {
      call.startTimer();
      shared.complete(true);
    }
    return true;
  }

  private boolean hasRoom() {
    while (waiting.size() >= CALLS_MAX && waiting.getFirst().isDone()) {
      waiting.removeFirst();
    }
    return waiting.size() < CALLS_MAX;
  }

  static io.capstan.error.CapstanException overloaded() {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.OVERLOADED,
        CALLS_MAX
            + " calls of this client are waiting for this key; nothing was written, so try again when some have completed");
  }

  /** Runs an action once the row has more than one call. */
  void whenShared(Runnable action) {
    Futures.reportFailure(shared.thenRun(action));
  }

  AttemptBudget budget() {
    return budget;
  }

  /** Starts the next attempt after any pause, or ends the queue. */
  private void advance(long backoffNanos) {
    long delay =
        Math.max(backoffNanos, queues.pacing().delayNanos(row.hashCode(), Ticker.system().nanos()));
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    synchronized (this) {
      if (waiting.isEmpty()) {
        ended = true;
        queues.remove(row);
        return;
      }
      if (delay == 0) {
        ready.complete(true);
      } else {
        pause = ready;
        endAfter(
            ready, waiting.stream().mapToLong(RowQueue::longestPause).reduce(delay, Math::min));
      }
    }
    Futures.reportFailure(ready.thenRun(this::attempt));
  }

  private static long longestPause(ReadModifyWrite call) {
    return call.isDone() ? Long.MAX_VALUE : call.deadline().leftNanos() / PAUSE_DIVISOR;
  }

  private static void endAfter(CompletableFuture<Boolean> pause, long nanos) {
    Futures.reportFailure(Timers.pooled().completeAfter(Duration.ofNanos(nanos), pause, true));
  }

  private synchronized List<ReadModifyWrite> take() {
    List<ReadModifyWrite> calls = new ArrayList<>();
    while (calls.size() < ATTEMPT_CALLS_MAX && !waiting.isEmpty()) {
      calls.add(waiting.removeFirst());
    }
    return calls;
  }

  private void attempt() {
    List<ReadModifyWrite> calls = take();
    calls.removeIf(call -> !call.checkTime(budget));
    if (calls.isEmpty()) {
      advance(0);
      return;
    }
    CombinedAttempt attempt = new CombinedAttempt(this, calls);
    Futures.onCompletion(attempt.run(), (outcome, failure) -> finish(attempt, outcome));
  }

  private void finish(CombinedAttempt attempt, CombinedWrite.Outcome outcome) {
    if (outcome == CombinedWrite.Outcome.APPLIED) {
      queues.pacing().record(row.hashCode(), attempt.success(conflicts));
      conflicts = 0;
      requeue(attempt.unserved());
      // First, so that a caller's next call does not find itself sharing this queue.
      advance(0);
      attempt.completeCalls();
      return;
    }
    List<ReadModifyWrite> calls = attempt.calls();
    boolean conflict = outcome == CombinedWrite.Outcome.CONFLICT;
    if (conflict) {
      conflicts++;
      calls.forEach(call -> call.delayedBy("every attempt conflicted with a concurrent write"));
    }
    long spare = requeue(calls);
    advance(
        conflict ? queues.backoff().rowDelayNanos(conflicts, attempt.requestNanos(), spare) : 0);
  }

  /** Returns unfinished calls to the front, and returns the spare time of the most urgent one. */
  private long requeue(List<ReadModifyWrite> calls) {
    long spare = Long.MAX_VALUE;
    for (int i = calls.size() - 1; i >= 0; i--) {
      ReadModifyWrite call = calls.get(i);
      call.release();
      if (call.checkTime(budget)) {
        spare = Math.min(spare, call.spareNanos(budget));
        synchronized (this) {
          waiting.addFirst(call);
        }
      }
    }
    return spare;
  }
}
