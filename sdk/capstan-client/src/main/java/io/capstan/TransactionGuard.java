package io.capstan;

import java.util.function.Supplier;

/**
 * A check that the body of a transaction sends no other requests through its client. Such a read
 * would not be validated, and such a write would be repeated with each attempt. Thread-safe.
 */
final class TransactionGuard {
  private static final ThreadLocal<TransactionGuard> ACTIVE = new ThreadLocal<>();

  <T> T runBody(Supplier<T> body) {
    ACTIVE.set(this);
    try {
      return body.get();
    } finally {
      ACTIVE.remove();
    }
  }

  void requireOutside(String verb) {
    if (equals(ACTIVE.get())) {
      throw new IllegalStateException(
          "this %s would not be part of the transaction, which supports get, getAll, put and delete, but no range reads; call those on the body's argument, or move the call out of the body"
              .formatted(verb));
    }
  }
}
