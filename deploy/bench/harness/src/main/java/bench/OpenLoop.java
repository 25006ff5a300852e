package bench;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A load generator that starts operations on a fixed schedule. Latency is measured from the
 * scheduled start, so it includes any wait at the limit on operations in flight, and there is no
 * coordinated omission. Thread-safe.
 */
final class OpenLoop extends Loop {
  private static final long TICK_NANOS = 1_000_000;

  private final Semaphore slots;
  private volatile boolean stopped;

  // Confined to the thread that issues operations.
  private long issued;

  OpenLoop(KvAdapter store, Dataset dataset, Workload workload) {
    super(store, dataset, workload);
    this.slots = new Semaphore(workload.inFlight());
  }

  @Override
  void start(Executor executor) {
    executor.execute(() -> {
      long originNanos = System.nanoTime();
      while (!stopped) {
        issueDue(originNanos, System.nanoTime() - originNanos);
        LockSupport.parkNanos(TICK_NANOS);
      }
    });
  }

  /** Issues the operations that are due {@code elapsedNanos} after the schedule's origin. */
  void issueDue(long originNanos, long elapsedNanos) {
    while (!stopped && offsetNanos(issued) <= elapsedNanos && slots.tryAcquire()) {
      issue(originNanos + offsetNanos(issued++), slots::release);
    }
  }

  private long offsetNanos(long operation) {
    return Math.round(operation * 1e9 / workload.rate());
  }

  @Override
  boolean stop(Duration timeout) throws InterruptedException {
    stopped = true;
    return slots.tryAcquire(workload.inFlight(), timeout.toNanos(), TimeUnit.NANOSECONDS);
  }
}
