package io.capstan.server.rest;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An asynchronous semaphore that serves its waiters in order. Thread-safe. */
final class Permits {
  private static final int WAITING_MAX = 4096;

private final Queue<Waiter> waiting = new ArrayDeque<>();
  private long free;

  private record Waiter(CompletableFuture<Boolean> granted) {}

  Permits(long count) {
    this.free = count;
  }

  /** Completes with true once the caller holds a permit, or with false after the timeout or if the queue is full. */
  synchronized CompletionStage<Boolean> acquire(Duration timeout) {
    if (free > 0) {
      free--;
      return completedFuture(true);
    }
    if (waiting.size() >= WAITING_MAX) { return completedFuture(false); }
Waiter waiter = new Waiter(new CompletableFuture<>());
    waiting.add(waiter);
    return waiter.granted().completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  void release() {
    Waiter next;
    do {
      next = nextOrFree();
    } while (next != null && !next.granted().complete(true));
  }

  private synchronized @Nullable Waiter nextOrFree() {
    if (waiting.isEmpty()) {
      free++;
    }
    return waiting.poll();
  }
}
