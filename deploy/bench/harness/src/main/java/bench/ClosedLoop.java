package bench;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A load generator that keeps a fixed number of operations in flight: each completion starts the
 * next operation. With a blocking adapter, each of them has its own thread. Latencies are not
 * corrected for coordinated omission. Thread-safe.
 */
final class ClosedLoop extends Loop {
  private final CountDownLatch runningSlots;
  private volatile boolean stopped;

  ClosedLoop(KvAdapter store, Dataset dataset, Workload workload) {
    super(store, dataset, workload);
    this.runningSlots = new CountDownLatch(workload.inFlight());
  }

  @Override
  void start(Executor executor) {
    for (int i = 0; i < workload.inFlight(); i++) {
      executor.execute(this::runSlot);
    }
  }

  @Override
  boolean stop(Duration timeout) throws InterruptedException {
    stopped = true;
    return runningSlots.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Issues operations one after another. Of this method and the completion callback, the one that
   * finishes second continues, so operations that complete immediately do not grow the stack.
   */
  private void runSlot() {
    while (!stopped) {
      AtomicBoolean otherFinished = new AtomicBoolean();
      issue(
          System.nanoTime(),
          () -> {
            if (otherFinished.getAndSet(true)) {
              runSlot();
            }
          });
      if (!otherFinished.getAndSet(true)) {
        return;
      }
    }
    runningSlots.countDown();
  }
}
