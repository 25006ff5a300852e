package io.capstan.internal.sdk.combine;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Reservation;
import io.capstan.client.contention.AttemptBudget;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The compare-and-set loop of one row, which serves a client's waiting calls in order, with one
 * {@link CombinedAttempt} at a time. The queue ends when it is empty. On a contended row, each
 * attempt first waits for a turn at the leader (protocols/transactions.md R26). Where the cluster
 * has no turns, attempts back off instead.
 *
 * <p>Thread safety: the monitor guards the waiting calls, and no call ends while it is held. The
 * budget, the turn and the conflict count belong to the loop.
 */
public final class RowQueue {
  public static final int CALLS_MAX = 10_000;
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
  private @Nullable Reservation turn;
  private boolean turnFailed;
  private boolean blocksWrites;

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

  static CapstanException overloaded() {
    return CapstanException.of(
        Failure.OVERLOADED,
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
    boolean queued = !turnFailed && queues.takesTurns(row);
    long delay =
        queued
            ? 0
            : Math.max(
                backoffNanos, queues.pacing().delayNanos(row.hashCode(), Ticker.system().nanos()));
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
    Futures.reportFailure(ready.thenRun(queued ? this::awaitTurn : this::attempt));
  }

  /** Makes an attempt even without a turn. Its read reports any lasting failure to the calls. */
  private void awaitTurn() {
    long age = 0;
    long functions = 0;
    long limit = TimeUnit.MILLISECONDS.toNanos(1);
    for (ReadModifyWrite call : nextCalls()) {
      age = Math.max(age, call.deadline().limit().toNanos() - call.deadline().leftNanos());
      functions += call.functionNanos();
      limit = Math.max(limit, call.spareNanos(budget));
    }
    var terms =
        new Reservation.Terms(Duration.ofNanos(age), Duration.ofNanos(2 * functions), blocksWrites);
    Futures.onCompletion(
        CompletableFuture.completedFuture(Duration.ofNanos(limit))
            .thenCompose(time -> queues.reserve(row, terms, time)),
        (granted, failure) -> {
          turn = failure == null ? granted.orElse(null) : null;
          turnFailed = turn == null;
          attempt();
        });
  }

  private synchronized List<ReadModifyWrite> nextCalls() {
    return waiting.stream().filter(call -> !call.isDone()).limit(ATTEMPT_CALLS_MAX).toList();
  }

  /** Returns the view for the current attempt's write. */
  AsyncKeyspace inTurn(AsyncKeyspace keyspace) {
    return turn == null ? keyspace : turn.bind(keyspace);
  }

  /** Updates what is known about contention, and cancels a turn that no write has ended. */
  private void endTurn(CombinedWrite.Outcome outcome) {
    boolean conflict = outcome == CombinedWrite.Outcome.CONFLICT;
    if (conflict) {
      queues.hot().add(row);
    } else if (turn != null && outcome != CombinedWrite.Outcome.APPLIED) {
      turn.cancel();
      queues.hot().remove(row);
    } else if (turn != null && !turn.wasContended() && conflicts == 0) {
      queues.hot().remove(row);
    }
    blocksWrites = conflict && turn != null;
    turnFailed &= conflict;
    turn = null;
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
      endTurn(CombinedWrite.Outcome.NONE);
      advance(0);
      return;
    }
    CombinedAttempt attempt = new CombinedAttempt(this, calls);
    Futures.onCompletion(attempt.run(), (outcome, failure) -> finish(attempt, outcome));
  }

  private void finish(CombinedAttempt attempt, CombinedWrite.Outcome outcome) {
    boolean hadTurn = turn != null;
    endTurn(outcome);
    if (outcome == CombinedWrite.Outcome.APPLIED) {
      if (!hadTurn) {
        queues.pacing().record(row.hashCode(), attempt.success(conflicts));
      }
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
