package io.capstan.server.replication.quorum;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import io.capstan.server.replication.quorum.QuorumOperations.Run;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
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
  private final AtomicLong numbers = new AtomicLong();

  /** By number, so that a simulation looks at them in the same order each time. */
  private final Map<Long, Run> runs = new ConcurrentHashMap<>();

  private final Sweeper sweeper;
  private volatile boolean closed;

  RunsUnderWay(Ticker ticker, ScheduledExecutorService timers) {
    this.ticker = ticker;
    this.sweeper = new Sweeper(timers, SWEEP_MILLIS, () -> !closed && !runs.isEmpty(), this::sweep);
  }

  /** Of a run that is to be added. */
  long nextNumber() {
    return numbers.incrementAndGet();
  }

  void add(Run run) {
    runs.put(run.number(), run);
    sweeper.soon();
  }

  void ended(Run run) {
    runs.remove(run.number());
  }

  private void sweep() {
    if (!closed) {
      long now = ticker.nanos();
      Flushes.after(() -> runs.values().forEach(run -> sweepOne(run, now)));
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
