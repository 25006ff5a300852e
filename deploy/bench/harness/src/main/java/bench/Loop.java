package bench;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** A load generator for one case. Subclasses decide when operations start. Thread-safe. */
abstract class Loop {
  final Workload workload;
  private final KvAdapter store;
  private final Dataset dataset;
  private final Values values;
  private volatile Tally tally = new Tally();
  private volatile boolean served;

  Loop(KvAdapter store, Dataset dataset, Workload workload) {
    this.store = store;
    this.dataset = dataset;
    this.workload = workload;
    this.values = new Values(workload.valueBytes());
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
    Mix.Operation operation = workload.mix().choose(random.nextInt(100));
    send(operation, random)
        .whenComplete((result, failure) -> {
          record(operation.isRead(), System.nanoTime() - startNanos, result != null, failure);
          then.run();
        });
  }

  private CompletionStage<?> send(Mix.Operation operation, ThreadLocalRandom random) {
    int number =
        workload.zipfian() ? dataset.zipfianNumber(random) : random.nextInt(dataset.size());
    try {
      return switch (operation) {
        case GET -> store.get(dataset.key(number));
        case SCAN -> dataset.scan(store, number);
        case DELETE -> store.delete(dataset.key(number));
        case INSERT ->
            store.put(
                dataset.newKey(random),
                values.next(),
                Duration.ofSeconds(workload.mix().ttlSeconds()));
        case YCSB -> store.ycsb(workload.mix().name());
        case PUT -> store.put(dataset.key(number), values.next());
      };
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void record(boolean read, long nanos, boolean found, @Nullable Throwable failure) {
    if (failure != null) {
      tally.failures().add(failure);
      return;
    }
    if (!served) {
      served = true;
    }
    if (read) {
      tally.recordGet(nanos, found);
    } else {
      tally.recordPut(nanos);
    }
  }
}
