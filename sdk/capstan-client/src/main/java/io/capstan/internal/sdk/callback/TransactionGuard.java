package io.capstan.internal.sdk.callback;

import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A check that the body of a transaction sends no other requests through its client. Such a read
 * would not be validated, and such a write would be repeated with each attempt. Thread-safe.
 */
public final class TransactionGuard {
  private static final ThreadLocal<TransactionGuard> ACTIVE = new ThreadLocal<>();

  public <T> T runBody(Supplier<T> body) {
    TransactionGuard outer = swap(this);
    try {
      return body.get();
    } finally {
      swap(outer);
    }
  }

  /** Returns an executor for an asynchronous body and the callbacks of its reads. */
  public Executor forBody(Executor executor) {
    return task -> executor.execute(() -> runWith(this, task));
  }

  /** Runs a task that belongs to no body, although the executor of one runs it. */
  public static void runOutside(Runnable task) {
    runWith(null, task);
  }

  private static void runWith(@Nullable TransactionGuard guard, Runnable task) {
    TransactionGuard outer = swap(guard);
    try {
      task.run();
    } finally {
      swap(outer);
    }
  }

  private static @Nullable TransactionGuard swap(@Nullable TransactionGuard next) {
    TransactionGuard previous = ACTIVE.get();
    if (next == null) {
      ACTIVE.remove();
    } else {
      ACTIVE.set(next);
    }
    return previous;
  }

  public void requireNotNested() {
    if (ACTIVE.get() != null) {
      throw new IllegalStateException(
          "transactions cannot be nested; pass the outer transaction to the inner code");
    }
  }

  public void requireOutside(String verb) {
    if (equals(ACTIVE.get())) {
      throw new IllegalStateException(
          "this %s would not be part of the transaction, which supports get, getAll, entry, scan, put, delete and increment; call those on the body's argument, or move the call out of the body"
              .formatted(verb));
    }
  }
}
