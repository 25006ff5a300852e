package io.capstan.runtime;

/**
 * A monotonic clock for deadlines, backoff and elapsed time. Never mix its values with wall-clock
 * time, which {@link Clocks} provides. Thread-safe.
 */
@FunctionalInterface
public interface Ticker {
  /** Returns the nanoseconds since an arbitrary origin. Only differences are meaningful. */
  long nanos();

  /** Returns the ticker that reads {@code System.nanoTime}. */
  static Ticker system() {
    return System::nanoTime;
  }
}
