package io.capstan.client.retry;

import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The timer for a client's incomplete calls. Thread-safe.
 *
 * <p>One periodic sweep replaces per-call timers, so deadlines and backoffs fire up to one sweep
 * interval late. The interval grows with the number of calls, from 10 to 100 ms; otherwise an
 * overloaded client would spend a fifth of a CPU on sweeps. Watch requests are long polls and
 * always use the longest interval. An idle client does not sweep.
 */
final class LiveCalls {
  private static final long SWEEP_MILLIS = 10;
  private static final long WATCH_SWEEP_MILLIS = 100;

  /** One more consecutive sweep is skipped per this many calls in flight. */
  private static final int CALLS_PER_SKIP = 1_024;

  private static final int SKIPS_MAX = 9;

  private final Ticker ticker;
  private final CallLimit limit;
  private final AtomicInteger inFlight;

  /** Not a hash table, which never shrinks, so each sweep would traverse its full capacity. */
  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

  private final Map<Call, Long> watchCalls = new ConcurrentHashMap<>();

  /** Numbers the watch calls, so that they are retried in an order that simulations can replay. */
  private final AtomicLong watchCallsAdded = new AtomicLong();

  private volatile @Nullable Sweepers sweepers;
  private volatile boolean closed;

  /** When the current sweep interval started. */
  private volatile long intervalStartNanos;

  // Confined to the sweep.
  private int skipped;

  private record Sweepers(Sweeper calls, Sweeper watchCalls) {}

  LiveCalls(Ticker ticker, CallLimit limit, AtomicInteger inFlight) {
    this.inFlight = inFlight;
    this.ticker = ticker;
    this.limit = limit;
  }

  /** Sets the timers that run the sweeps. Must be called before the first call starts. */
  void startSweeps(Timers timers) {
    sweepers =
        new Sweepers(
            new Sweeper(
                timers, SWEEP_MILLIS, () -> !calls.isEmpty() || !limit.isAtRest(), this::sweep),
            new Sweeper(
                timers, WATCH_SWEEP_MILLIS, () -> !watchCalls.isEmpty(), this::sweepWatches));
  }

  void add(Call call) {
    if (!call.isWatch()) {
      sweepOften(call);
      return;
    }
    watchCalls.put(call, watchCallsAdded.incrementAndGet());
    Sweepers current = sweepers;
    if (current != null) {
      current.watchCalls().soon();
    }
  }

  /** Adds a watch request to the frequent sweep, so that its backoff ends on time. */
  void backsOff(Call call) {
    if (call.isWatch()) {
      sweepOften(call);
    }
  }

  private void sweepOften(Call call) {
    if (closed) {
      return; // the call fails immediately
    }
    calls.add(call);
    Sweepers current = sweepers;
    if (current != null && current.calls().isIdle()) {
      intervalStartNanos = ticker.nanos();
      current.calls().soon();
    }
  }

  void remove(Call call) {
    if (call.isWatch()) {
      watchCalls.remove(call);
    }
  }

  /** Returns the number of calls in flight, excluding watch requests. */
  int working() {
    return inFlight.get() - watchCalls.size();
  }

  /** Returns the sweep interval at the current load. */
  long pauseMillis() {
    return SWEEP_MILLIS * (1 + skips());
  }

  private int skips() {
    return Math.max(0, Math.min(SKIPS_MAX, working() / CALLS_PER_SKIP));
  }

  /** Wakes all parked calls. No more sweeps run, so later calls are not queued for them. */
  void close() {
    closed = true;
    calls.forEach(Call::stopWaiting);
    watchCalls.keySet().forEach(Call::stopWaiting);
    calls.removeIf(Call::hasEnded);
  }

  /** Visits every call to handle its expired timeouts and backoffs. */
  private void sweep() {
    long now = ticker.nanos();
    // After a process pause, responses may be waiting unread, so do not hedge.
    boolean mayHedge = now - intervalStartNanos < TimeUnit.MILLISECONDS.toNanos(3 * SWEEP_MILLIS);
    intervalStartNanos = now;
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
    watchCalls.entrySet().stream()
        .sorted(Map.Entry.comparingByValue())
        .forEach(call -> call.getKey().tick(now, false));
  }
}
