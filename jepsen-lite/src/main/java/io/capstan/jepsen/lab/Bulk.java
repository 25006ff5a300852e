package io.capstan.jepsen.lab;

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
 * Many writes, as fast as the nodes answer. They end with an {@link IllegalStateException} when one
 * is refused for good, or when the time is over.
 *
 * @param inFlight how many are under way at a time
 * @param limit for all of them together
 */
record Bulk(int inFlight, Duration limit) {
  /**
   * Tries each write once.
   *
   * @param writes starts the next one; null when there are no more
   */
  void attempt(Supplier<@Nullable CompletionStage<?>> writes) throws InterruptedException {
    ClosedLoop loop = new ClosedLoop(writes, inFlight, Ticker.system());
    Tally tally = loop.newTally();
    loop.start();
    boolean inTime = loop.awaitIdle(limit.toMillis());
    loop.stop();
    if (!inTime || loop.finalFailure().isPresent()) {
      throw new IllegalStateException(
          "the rows are not written within %s; failures: %s".formatted(limit, tally.failures()));
    }
  }

  /** Tries the write of each number below the count until it is acknowledged. */
  void complete(int count, IntFunction<CompletionStage<?>> write) throws InterruptedException {
    Queue<Integer> left = new ConcurrentLinkedQueue<>(IntStream.range(0, count).boxed().toList());
    attempt(() -> next(left, write));
  }

  private static @Nullable CompletionStage<?> next(
      Queue<Integer> left, IntFunction<CompletionStage<?>> write) {
    Integer number = left.poll();
    if (number == null) {
      return null;
    }
    return write
        .apply(number)
        .whenComplete(
            (answer, failure) -> {
              if (failure != null) {
                left.add(number);
              }
            });
  }
}
