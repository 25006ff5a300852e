package io.capstan.spring.cache;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A call of a loader, whose result the concurrent callers with the same key share. Thread-safe. */
final class Load {
  /** The wait after which a caller suspects that the loader is waiting for it. */
  private static final Duration SUSPICION_TIMEOUT = Duration.ofSeconds(10);

  /** The load for which each thread waits, in all caches. It has no cycles, and is its own lock. */
  private static final Map<Thread, Load> AWAITED = new HashMap<>();

  final Address address;
  final CompletableFuture<Object> result = new CompletableFuture<>();

  /** The thread that is inside the loader, if any. */
  private final AtomicReference<@Nullable Thread> runner = new AtomicReference<>();

  Load(Address address) {
    this.address = address;
  }

  /** Returns whether a new caller may share the result. */
  boolean serves(Address other) {
    return address.hasKeyOf(other) && !result.isCompletedExceptionally();
  }

  <T> T run(Supplier<T> loader) {
    runner.set(Thread.currentThread());
    try {
      return loader.get();
    } finally {
      runner.compareAndSet(Thread.currentThread(), null);
    }
  }

  /** Returns whether the loader runs on this thread, or waits for a load that does. */
  boolean dependsOnCurrentThread() {
    synchronized (AWAITED) {
      Load load = this;
      for (int step = 0; load != null && step <= AWAITED.size(); step++) {
        Thread thread = load.runner.get();
        if (thread == Thread.currentThread()) {
          return true;
        }
        load = AWAITED.get(thread);
      }
      return false;
    }
  }

  /**
   * Blocks until the load ends, or until waiting may be a deadlock. In that case, the caller's own
   * loader runs.
   */
  CompletableFuture<Object> await(Supplier<CompletableFuture<Object>> ownLoader)
      throws InterruptedException {
    boolean deadlock;
    synchronized (AWAITED) {
      deadlock = dependsOnCurrentThread();
      if (!deadlock) {
        AWAITED.put(Thread.currentThread(), this);
      }
    }
    if (deadlock) {
      return ownLoader.get();
    } else if (!awaitOrTakeOver()) {
      endWith(Stages.of(ownLoader));
    }
    return result;
  }

  void endWith(CompletableFuture<Object> outcome) {
    Stages.onCompletion(
        outcome,
        failure -> {
          if (failure == null) {
            result.complete(outcome.join());
          } else {
            result.completeExceptionally(failure);
          }
        });
  }

  /**
   * Returns false if this thread must run its own loader for all callers. A loader that is parked
   * for long may have handed a nested call to another thread, which no wait-for graph shows.
   */
  private boolean awaitOrTakeOver() throws InterruptedException {
    try {
      while (true) {
        Thread before = runner.get();
        try {
          result.get(SUSPICION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
          return true;
        } catch (ExecutionException | CancellationException failed) {
          return true;
        } catch (TimeoutException e) {
          boolean parked = before == null || before.getState() == Thread.State.WAITING;
          if (parked && runner.compareAndSet(before, Thread.currentThread())) {
            return false;
          }
        }
      }
    } finally {
      synchronized (AWAITED) {
        AWAITED.remove(Thread.currentThread());
      }
    }
  }
}
