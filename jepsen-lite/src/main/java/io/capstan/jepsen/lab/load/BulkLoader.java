package io.capstan.jepsen.lab.load;

import io.capstan.client.bench.ClosedLoop;
import io.capstan.client.bench.Tally;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A bulk loader that writes as fast as the nodes respond. Its methods throw {@link
 * IllegalStateException} if a write fails permanently or the time limit expires.
 *
 * @param inFlight the maximum number of concurrent writes
 * @param limit the time limit for all writes together
 */
public record BulkLoader(int inFlight, Duration limit) {
  /** Attempts each write once. {@code writes} starts the next, or returns null if none is left. */
  public void writeOnce(Supplier<@Nullable CompletionStage<?>> writes) throws InterruptedException {
    ClosedLoop loop = new ClosedLoop(writes, inFlight, Ticker.system());
    Tally tally = loop.newTally();
    loop.start();
    boolean inTime = loop.awaitIdle(limit.toMillis());
    loop.stop();
    if (!inTime || loop.finalFailure().isPresent()) {
      throw new IllegalStateException(
          "bulk load did not complete within %s; failures: %s".formatted(limit, tally.failures()));
    }
  }

  /** Performs writes 0 to {@code count - 1}, retrying each until it is acknowledged. */
  public void writeUntilAcknowledged(int count, IntFunction<CompletionStage<?>> write)
      throws InterruptedException {
    Queue<Integer> left = new ConcurrentLinkedQueue<>(IntStream.range(0, count).boxed().toList());
    writeOnce(() -> next(left, write));
  }

  private static @Nullable CompletionStage<?> next(
      Queue<Integer> left, IntFunction<CompletionStage<?>> write) {
    Integer number = left.poll();
    if (number == null) {
      return null;
    }
    return write
        .apply(number)
        .whenComplete((answer, failure) -> {
          if (failure != null) {
            left.add(number);
          }
        });
  }
}
