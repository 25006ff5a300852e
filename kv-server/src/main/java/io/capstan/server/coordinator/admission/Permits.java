package io.capstan.server.coordinator.admission;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.runtime.Futures;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An asynchronous semaphore that serves its waiters in order. Thread-safe. */
public final class Permits {
  private final Queue<Waiter> waiting = new ArrayDeque<>();
  private final int waitingMax;
  private long free;

  private record Waiter(CompletableFuture<Boolean> granted) {}

  public Permits(long count, int waitingMax) {
    this.free = count;
    this.waitingMax = waitingMax;
  }

  /**
   * Completes with true once the caller holds a permit, or with false if the queue is full. The
   * caller leaves the queue by completing the future with false.
   */
  public synchronized CompletableFuture<Boolean> acquire() {
    if (free > 0) {
      free--;
      return completedFuture(true);
    }
    if (waiting.size() >= waitingMax) {
      return completedFuture(false);
    }
    Waiter waiter = new Waiter(new CompletableFuture<>());
    waiting.add(waiter);
    Futures.onCompletion(waiter.granted(), (value, thrown) -> remove(waiter));
    return waiter.granted();
  }

  public void release() {
    Waiter next;
    do {
      next = nextOrFree();
    } while (next != null && !next.granted().complete(true));
  }

  private synchronized void remove(Waiter waiter) {
    waiting.remove(waiter);
  }

  private synchronized @Nullable Waiter nextOrFree() {
    if (waiting.isEmpty()) {
      free++;
    }
    return waiting.poll();
  }
}
