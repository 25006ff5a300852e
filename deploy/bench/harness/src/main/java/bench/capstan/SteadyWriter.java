package bench.capstan;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A periodic task that starts one write per run and tracks the outcomes. Thread-safe. */
final class SteadyWriter implements Runnable {
  private final Supplier<CompletionStage<?>> write;
  private final AtomicInteger failures = new AtomicInteger();
  private volatile CompletableFuture<Long> acknowledged = new CompletableFuture<>();

  SteadyWriter(Supplier<CompletionStage<?>> write) {
    this.write = write;
  }

  @Override
  public void run() {
    CompletableFuture<Long> waiter = acknowledged;
    // An exception would silently end the periodic task, so it counts as a failed write.
    CompletableFuture.completedStage(write)
        .thenCompose(start -> start.get().thenRun(() -> {}))
        .whenComplete((result, failure) -> {
          if (failure == null) {
            waiter.complete(System.nanoTime());
          } else {
            failures.incrementAndGet();
          }
        });
  }

  /** Returns the {@code nanoTime} of the first acknowledgment of a write sent after this call. */
  CompletableFuture<Long> nextAcknowledgment() {
    CompletableFuture<Long> waiter = new CompletableFuture<>();
    acknowledged = waiter;
    return waiter;
  }

  /** Returns the number of writes that have failed since the previous call. */
  int takeFailures() {
    return failures.getAndSet(0);
  }
}
