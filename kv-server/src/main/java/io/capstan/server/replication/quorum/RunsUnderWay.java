package io.capstan.server.replication.quorum;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import io.capstan.server.replication.quorum.QuorumOperations.Run;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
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

  /** Not a hash table: that stays as large as it once was, and a sweep would walk all of it. */
  private final Queue<Run> runs = new ConcurrentLinkedQueue<>();

  private final Sweeper sweeper;
  private volatile boolean closed;

  RunsUnderWay(Ticker ticker, ScheduledExecutorService timers) {
    this.ticker = ticker;
    this.sweeper = new Sweeper(timers, SWEEP_MILLIS, () -> !closed && !runs.isEmpty(), this::sweep);
  }

  void add(Run run) {
    runs.add(run);
    sweeper.soon();
  }

  private void sweep() {
    if (!closed) {
      long now = ticker.nanos();
      runs.removeIf(Run::hasEnded);
      Flushes.after(() -> runs.forEach(run -> sweepOne(run, now)));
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
