package io.capstan.backup.storage;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * The repetition of a command's requests during an outage of object storage. The SDK's own retries
 * last only seconds, and cannot check the lock between attempts. Thread-safe.
 */
final class OutageRetries {
  /** The time for which a request is repeated after its first failure. */
  static final Duration LIMIT = Duration.ofMinutes(2);

  private static final Duration PAUSE = Duration.ofSeconds(2);

  interface Request<E extends Exception> {
    void send() throws E;
  }

  interface Query<T, E extends Exception> {
    T send() throws E;
  }

  private final BucketLock.Time time;
  private final Consumer<String> notices;
  private volatile boolean exhausted;

  OutageRetries(BucketLock.Time time, Consumer<String> notices) {
    this.time = time;
    this.notices = notices;
  }

  <E extends Exception> void run(Request<E> request) throws E {
    boolean unused =
        get(() -> {
          request.send();
          return true;
        });
  }

  <T, E extends Exception> T get(Query<T, E> query) throws E {
    long deadline = 0;
    for (boolean first = true; ; first = false) {
      try {
        return query.send();
      } catch (OutageException e) {
        deadline = first ? time.ticker().nanos() + LIMIT.toNanos() : deadline;
        if (exhausted
            || time.ticker().nanos() - deadline >= 0
            || Thread.currentThread().isInterrupted()) {
          exhausted = true;
          throw e.failure();
        }
        if (first) {
          notices.accept(
              "%s; retrying for up to %d minutes".formatted(e.getMessage(), LIMIT.toMinutes()));
        }
        time.sleep().accept(PAUSE);
      }
    }
  }

  /**
   * Returns true once a request has been given up. The command's cleanup then does not wait again.
   */
  boolean exhausted() {
    return exhausted;
  }
}
