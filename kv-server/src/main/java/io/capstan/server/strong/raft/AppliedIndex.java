package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.scheduling.QueueLimit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A replica's applied index and the requests waiting for it to advance.
 *
 * <p>A restarted replica may be behind its state from before the restart. No wait completes until
 * it has reapplied those entries (reads.md R13).
 *
 * <p>There is no polling. Waiters are ordered by index and complete when their entry is applied,
 * their deadline passes or the replica stops. Their futures complete on {@link
 * ReplicaRuntime#replies}. Thread-safe, but only one thread may call {@link #begin} and {@link
 * #advance}.
 */
public final class AppliedIndex {
  private final ReplicaRuntime runtime;
  private final int waitersMax;

  private final Object lock = new Object();
  // Guarded by lock.
  private final TreeSet<Waiter> waiters =
      new TreeSet<>(Comparator.comparingLong(Waiter::index).thenComparingLong(Waiter::ticket));
  private final QueueLimit limit;
  private long nextTicket;

  private volatile LogPosition applied = LogPosition.NOTHING;
  private volatile long visible = LogPosition.NOTHING.index();
  private volatile @Nullable CapstanException stopped;

  /** The last entry that may have been applied before the restart, or null once it is reapplied. */
  private volatile @Nullable LogPosition missing;

  private volatile boolean regainTargetSet;

  public AppliedIndex(ReplicaRuntime runtime, int waitersMax) {
    this.runtime = runtime;
    this.waitersMax = waitersMax;
    this.limit = new QueueLimit(waitersMax);
  }

  public LogPosition get() {
    return applied;
  }

  /** Returns the highest index whose effects a read may have observed. */
  public long visible() {
    return visible;
  }

  /** Records that the effects of the entry at {@code index} may be visible from now on. */
  public void begin(long index) {
    visible = index;
  }

  /** Records that entries up to {@code last} may have been applied before the restart. */
  public void regain(LogPosition last) {
    synchronized (lock) {
      missing = hasReapplied(last) ? null : last;
      regainTargetSet = true;
    }
  }

  /** Returns true if {@link #regain} was called and the replica has caught up to that position. */
  boolean hasRegained() {
    return regainTargetSet && missing == null;
  }

  /**
   * Returns true if every committed entry up to {@code last} is applied. A log is truncated only by
   * a leader of a later term, and only uncommitted entries are removed. So once an entry of a later
   * term is applied, all committed entries of earlier terms are too.
   */
  private boolean hasReapplied(LogPosition last) {
    return applied.index() >= last.index() || applied.term() > last.term();
  }

  /** Returns NOT_CAUGHT_UP if the rows may be older than those served before a restart, or null. */
  public @Nullable CapstanException catchUpError() {
    LogPosition last = missing;
    return last == null ? null : behindError(last);
  }

  /**
   * Waits asynchronously until the entry at {@code index} and all entries from before the restart
   * are applied.
   *
   * @param keyspace the keyspace whose share of the limit the wait counts against
   * @return the applied position; fails with NOT_CAUGHT_UP at the deadline, with OVERLOADED, or
   *     with the reason passed to {@link #stop}
   */
  public CompletionStage<LogPosition> await(long index, long deadlineNanos, int keyspace) {
    CapstanException failure = stopped;
    if (failure != null) {
      return CompletableFuture.failedFuture(failure);
    }
    LogPosition now = applied;
    if (missing == null && now.index() >= index) {
      return CompletableFuture.completedFuture(now);
    }
    long waitNanos = deadlineNanos - runtime.ticker().nanos();
    return waitNanos <= 0
        ? CompletableFuture.failedFuture(timeoutError(index))
        : enqueue(index, waitNanos, keyspace);
  }

  private CompletionStage<LogPosition> enqueue(long index, long waitNanos, int keyspace) {
    Waiter waiter;
    synchronized (lock) {
      CapstanException failure = stopped;
      if (failure != null) {
        return CompletableFuture.failedFuture(failure);
      }
      // Recheck under the lock, because advance() may have run in the meantime.
      if (missing == null && applied.index() >= index) {
        return CompletableFuture.completedFuture(applied);
      }
      if (!limit.tryAdd(keyspace, 1, 0)) {
        return CompletableFuture.failedFuture(full());
      }
      waiter = new Waiter(index, nextTicket++, keyspace, new CompletableFuture<>());
      waiters.add(waiter);
    }
    Future<?> timer =
        runtime.timers().schedule(() -> expire(waiter), waitNanos, TimeUnit.NANOSECONDS);
    return waiter.promise().whenComplete((position, failure) -> timer.cancel(false));
  }

  /** Sets the applied position and completes the waiters that it satisfies. */
  public void advance(LogPosition position) {
    List<Waiter> reached = new ArrayList<>();
    synchronized (lock) {
      applied = position;
      LogPosition last = missing;
      if (last != null && hasReapplied(last)) {
        missing = null;
      }
      while (missing == null && !waiters.isEmpty() && waiters.first().index() <= position.index()) {
        Waiter first = waiters.first();
        remove(first);
        reached.add(first);
      }
    }
    complete(reached, waiter -> waiter.promise().complete(position));
  }

  /** Fails all current and future waiters. Future waiters receive the first reason given. */
  public void stop(CapstanException reason) {
    List<Waiter> remaining;
    synchronized (lock) {
      if (stopped == null) {
        stopped = reason;
      }
      remaining = List.copyOf(waiters);
      waiters.clear();
      limit.clear();
    }
    complete(remaining, waiter -> waiter.promise().completeExceptionally(reason));
  }

  private void expire(Waiter waiter) {
    boolean waiting;
    synchronized (lock) {
      waiting = remove(waiter);
    }
    if (waiting) {
      CapstanException late = timeoutError(waiter.index());
      complete(List.of(waiter), expired -> expired.promise().completeExceptionally(late));
    }
  }

  /** Removes a waiter, under the lock, and returns false if it had been removed already. */
  private boolean remove(Waiter waiter) {
    boolean waiting = waiters.remove(waiter);
    if (waiting) {
      limit.remove(waiter.keyspace(), 1, 0);
    }
    return waiting;
  }

  private void complete(List<Waiter> done, Consumer<Waiter> completion) {
    if (!done.isEmpty()) {
      runtime.replies().execute(() -> done.forEach(completion));
    }
  }

  private CapstanException behindError(LogPosition last) {
    return CapstanException.of(
        Failure.NOT_CAUGHT_UP,
        "the replica has applied its log up to index "
            + applied.index()
            + ", but may have applied up to "
            + last.index()
            + " before it restarted; it serves reads again once a majority of the shard's nodes is"
            + " running and it has caught up: start them, or try another node");
  }

  private CapstanException timeoutError(long index) {
    LogPosition last = missing;
    if (last != null) {
      return behindError(last);
    }
    return CapstanException.of(
        Failure.NOT_CAUGHT_UP,
        "the replica has applied its log up to index "
            + applied.index()
            + " and did not reach "
            + index
            + " in time");
  }

  private CapstanException full() {
    return CapstanException.of(
        Failure.OVERLOADED,
        waitersMax
            + " requests are already waiting for this replica to catch up (limit-shard-waiters)");
  }

  private record Waiter(
      long index, long ticket, int keyspace, CompletableFuture<LogPosition> promise) {}
}
