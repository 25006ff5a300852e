package io.capstan.client.retry;

import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one client that have not ended.
 *
 * <p>Time is kept by one coarse sweep over them, rather than by a timer for each: deadlines and
 * back-offs are late by up to one pause. Requests of watches are meant to wait, so they are swept
 * less often. An idle client is not swept at all.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class LiveCalls {
  static final long SWEEP_MILLIS = 10;
  private static final long WATCH_SWEEP_MILLIS = 100;

  private final Ticker ticker;
  private final CallLimit limit;
  private final AtomicInteger underWay;
  private final Set<Call> calls = ConcurrentHashMap.newKeySet();
  private final Set<Call> watchCalls = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Sweepers sweepers;

  /** When the pause before the next sweep began. */
  private volatile long pausedNanos;

  private record Sweepers(Sweeper calls, Sweeper watchCalls) {}

  /**
   * @param underWay requests whose callers wait
   */
  LiveCalls(Ticker ticker, CallLimit limit, AtomicInteger underWay) {
    this.underWay = underWay;
    this.ticker = ticker;
    this.limit = limit;
  }

  /** To be called before the first call starts. */
  void keepTimeOn(ScheduledExecutorService scheduler) {
    sweepers =
        new Sweepers(
            new Sweeper(
                scheduler, SWEEP_MILLIS, () -> !calls.isEmpty() || !limit.isAtRest(), this::sweep),
            new Sweeper(
                scheduler, WATCH_SWEEP_MILLIS, () -> !watchCalls.isEmpty(), this::sweepWatches));
  }

  void add(Call call) {
    if (!call.isWatch()) {
      sweepOften(call);
      return;
    }
    watchCalls.add(call);
    Sweepers known = sweepers;
    if (known != null) {
      known.watchCalls().soon();
    }
  }

  /** From now until it ends; so that a watch that backs off goes on in time. */
  void sweepOften(Call call) {
    calls.add(call);
    Sweepers known = sweepers;
    if (known != null && known.calls().isIdle()) {
      pausedNanos = ticker.nanos();
      known.calls().soon();
    }
  }

  void remove(Call call) {
    calls.remove(call);
    if (call.isWatch()) {
      watchCalls.remove(call);
    }
  }

  /** How many callers wait, besides watches. */
  int working() {
    return underWay.get() - watchCalls.size();
  }

  void stopWaiting() {
    calls.forEach(Call::stopWaiting);
    watchCalls.forEach(Call::stopWaiting);
  }

  /** Looks once at every call: ends what is out of time, wakes what has waited long enough. */
  private void sweep() {
    long now = ticker.nanos();
    // After a pause of this process, answers are there that nobody has read.
    boolean mayHedge = now - pausedNanos < TimeUnit.MILLISECONDS.toNanos(3 * SWEEP_MILLIS);
    pausedNanos = now;
    limit.adjust(now, working());
    calls.forEach(call -> call.tick(now, mayHedge));
  }

  private void sweepWatches() {
    long now = ticker.nanos();
    watchCalls.forEach(call -> call.tick(now, false));
  }
}
