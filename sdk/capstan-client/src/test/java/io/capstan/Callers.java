package io.capstan;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.runtime.Threads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Phaser;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Concurrent blocking callers. */
final class Callers {
  private Callers() {}

  /** Runs each call on its own thread, all starting together, and returns their results. */
  static <T> List<T> run(int count, IntFunction<T> call) {
    Phaser start = new Phaser(count);
    return IntStream.range(0, count)
        .mapToObj(i ->
            start(() -> {
              start.arriveAndAwaitAdvance();
              return call.apply(i);
            }))
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }

  static <T> CompletableFuture<T> start(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, task -> Threads.start("caller", task));
  }

  static <T extends Throwable> T failure(Class<T> type, CompletableFuture<?> call) {
    return assertInstanceOf(type, assertThrows(CompletionException.class, call::join).getCause());
  }
}
