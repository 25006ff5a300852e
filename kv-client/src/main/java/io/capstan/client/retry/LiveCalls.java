package io.capstan.client.retry;

import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one client that have not ended.
 *
 * <p>Time is kept by one coarse sweep over them, rather than by a timer for each: deadlines and
 * back-offs are late by up to one pause. The pause grows with the calls, from 10 to 100 ms, or an
 * overloaded client would spend a fifth of a processor on sweeps. Requests of watches are meant to
 * wait, so they always have the longest. An idle client is not swept at all.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class LiveCalls {
  private static final long SWEEP_MILLIS = 10;
  private static final long WATCH_SWEEP_MILLIS = 100;

  /** For so many calls under way, one more sweep in a row is left out. */
  private static final int CALLS_PER_PAUSE = 1_024;

  private static final int SKIPS_MAX = 9;

  private final Ticker ticker;
  private final CallLimit limit;
  private final AtomicInteger underWay;

  /**
   * The sweep takes out those that have ended. Not a hash table: that stays as large as it once
   * was, and a sweep would walk all of it.
   */
  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

  private final Set<Call> watchCalls = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Sweepers sweepers;
  private volatile boolean closed;

  /** When the pause before the next sweep began. */
  private volatile long pausedNanos;

  // Confined to the sweep.
  private int skipped;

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

  /** Sees to it that the call goes on in time, also if it is a watch's. */
  void backsOff(Call call) {
    if (call.isWatch()) {
      sweepOften(call);
    }
  }

  private void sweepOften(Call call) {
    if (closed) {
      return; // the call fails at once
    }
    calls.add(call);
    Sweepers known = sweepers;
    if (known != null && known.calls().isIdle()) {
      pausedNanos = ticker.nanos();
      known.calls().soon();
    }
  }

  void remove(Call call) {
    if (call.isWatch()) {
      watchCalls.remove(call);
    }
  }

  /** How many callers wait, besides watches. */
  int working() {
    return underWay.get() - watchCalls.size();
  }

  /** The time from one sweep to the next, with as many calls as are under way now. */
  long pauseMillis() {
    return SWEEP_MILLIS * (1 + skips());
  }

  private int skips() {
    return Math.max(0, Math.min(SKIPS_MAX, working() / CALLS_PER_PAUSE));
  }

  /** Ends every wait. There are no sweeps from now on, so nothing is kept for them. */
  void close() {
    closed = true;
    calls.forEach(Call::stopWaiting);
    watchCalls.forEach(Call::stopWaiting);
    calls.removeIf(Call::hasEnded);
  }

  /** Looks once at every call: ends what is out of time, wakes what has waited long enough. */
  private void sweep() {
    long now = ticker.nanos();
    // After a pause of this process, answers are there that nobody has read.
    boolean mayHedge = now - pausedNanos < TimeUnit.MILLISECONDS.toNanos(3 * SWEEP_MILLIS);
    pausedNanos = now;
    limit.adjust(now, working());
    if (skipped < skips()) {
      skipped++;
      return;
    }
    skipped = 0;
    calls.removeIf(Call::hasEnded);
    calls.forEach(call -> call.tick(now, mayHedge));
  }

  private void sweepWatches() {
    long now = ticker.nanos();
    watchCalls.forEach(call -> call.tick(now, false));
  }
}
