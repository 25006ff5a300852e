package bench;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** A load generator for one case. Subclasses decide when operations start. Thread-safe. */
abstract class Loop {
  private static final int DISTINCT_VALUES = 64;

  final Workload workload;
  private final KvAdapter store;
  private final Dataset dataset;
  private final byte[][] values = new byte[DISTINCT_VALUES][];
  private volatile Tally tally = new Tally();
  private volatile boolean served;

  Loop(KvAdapter store, Dataset dataset, Workload workload) {
    this.store = store;
    this.dataset = dataset;
    this.workload = workload;
    Arrays.setAll(values, i -> Dataset.randomValue(workload.valueBytes()));
  }

  /** Starts issuing operations on the executor. */
  abstract void start(Executor executor);

  /** Stops issuing operations, and returns true if those in flight complete within the timeout. */
  abstract boolean stop(Duration timeout) throws InterruptedException;

  /** Starts a new interval and returns the outcomes of the previous one. */
  Tally nextInterval() {
    Tally next = new Tally();
    Tally previous = tally;
    tally = next;
    return previous;
  }

  /** Returns the outcomes of the current interval, to which later completions are added. */
  Tally currentInterval() {
    return tally;
  }

  /** Returns true if any operation has succeeded, in any interval. */
  boolean hasServed() {
    return served;
  }

  /** Issues one operation, records its latency from {@code startNanos}, and runs {@code then}. */
  void issue(long startNanos, Runnable then) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    boolean get = random.nextInt(100) < workload.getPercent();
    send(get, workload.zipfian() ? dataset.zipfianKey(random) : dataset.uniformKey(random))
        .whenComplete(
            (result, failure) -> {
              record(get, System.nanoTime() - startNanos, result != null, failure);
              then.run();
            });
  }

  private CompletionStage<?> send(boolean get, byte[] key) {
    try {
      return get
          ? store.get(key)
          : store.put(key, values[ThreadLocalRandom.current().nextInt(values.length)]);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void record(boolean get, long nanos, boolean found, @Nullable Throwable failure) {
    if (failure != null) {
      tally.failures().add(failure);
      return;
    }
    if (!served) {
      served = true;
    }
    if (get) {
      tally.recordGet(nanos, found);
    } else {
      tally.recordPut(nanos);
    }
  }
}
