package io.capstan.server.replication.quorum;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.server.replication.quorum.QuorumOperations.Run;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations of one coordinator that are under way. While there are any, they are swept: each
 * looks at the time, again and again. An idle node does not wake up for it.
 *
 * <p>Thread safety: safe for use by several threads. A sweep begins after the one before has ended,
 * and sees what that one wrote.
 */
final class RunsUnderWay implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunsUnderWay.class);
  private static final long SWEEP_MILLIS = 10;

  private final Ticker ticker;
  private final ScheduledExecutorService timers;
  private final AtomicLong numbers = new AtomicLong();

  /** By number, so that a simulation looks at them in the same order each time. */
  private final Map<Long, Run> runs = new ConcurrentHashMap<>();

  // Whether a sweep goes on, or is on its way.
  private final AtomicBoolean sweeping = new AtomicBoolean();
  private volatile boolean closed;

  RunsUnderWay(Ticker ticker, ScheduledExecutorService timers) {
    this.ticker = ticker;
    this.timers = timers;
  }

  /** Of a run that is to be added. */
  long nextNumber() {
    return numbers.incrementAndGet();
  }

  void add(Run run) {
    runs.put(run.number(), run);
    sweepSoon();
  }

  void ended(Run run) {
    runs.remove(run.number());
  }

  private void sweepSoon() {
    if (closed || !sweeping.compareAndSet(false, true)) {
      return;
    }
    try {
      var unused = timers.schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      closed = true; // the node stops, and nobody waits any more
    }
  }

  private void sweep() {
    if (closed) {
      return;
    }
    try {
      long now = ticker.nanos();
      Flushes.after(() -> runs.values().forEach(run -> sweepOne(run, now)));
    } finally {
      // In this order: a run that is added in between has its own sweep begin, or is seen here.
      sweeping.set(false);
      if (!runs.isEmpty()) {
        sweepSoon();
      }
    }
  }

  private static void sweepOne(Run run, long now) {
    try {
      run.sweep(now);
    } catch (RuntimeException e) {
      LOG.error("An operation on EVENTUAL rows failed when its time was up; it is tried again", e);
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
