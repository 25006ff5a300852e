package io.capstan.server.strong.raft;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.util.AwaitForSignal;

/**
 * The signal that wakes a replica's apply thread after a commit. The thread also wakes every 100
 * ms. Ratis's own signal is lost if it arrives just before the thread waits, which stalls the entry
 * for that long.
 *
 * <p>Commits that nobody awaits share a wake-up. Thread-safe.
 */
final class ApplierSignal extends AwaitForSignal {
  static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Semaphore signals = new Semaphore(0);
  private final Runnable wake = signals::release;
  private final Ticker ticker;
  private final BooleanSupplier deferrable;
  private volatile long wokenNanos;

  /** Creates a signal. {@code deferrable} tests whether the calling thread's commit can wait. */
  ApplierSignal(Ticker ticker, BooleanSupplier deferrable) {
    super("applier");
    this.ticker = ticker;
    this.deferrable = deferrable;
    this.wokenNanos = ticker.nanos() - BATCH_NANOS;
  }

  @Override
  public void signal() {
    if (!RatisHook.APPLIER_SIGNAL.isOn()) {
      super.signal();
      return;
    }
    long now = ticker.nanos();
    if (now - wokenNanos >= BATCH_NANOS || !deferrable.getAsBoolean()) {
      wokenNanos = now;
      Flushes.soon(wake); // after the caller has released the log's lock
    }
  }

  @Override
  public void await() throws InterruptedException {
    signals.acquire();
    signals.drainPermits();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    if (!RatisHook.APPLIER_SIGNAL.isOn()) {
      return super.await(time, unit);
    }
    return signals.drainPermits() > 0 || signals.tryAcquire(time, unit);
  }
}
