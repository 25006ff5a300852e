package io.capstan.jepsen.cluster;

import static java.util.Objects.requireNonNull;

import io.capstan.error.CapstanException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A retry loop for requests, because nodes on a busy machine miss deadlines. */
public final class Retried {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);

  private Retried() {}

  /**
   * Retries a request until it succeeds, and returns the result.
   *
   * @param what describes the awaited outcome in the timeout message
   * @throws IllegalStateException if the request does not succeed within a minute
   */
  public static <T> T get(String what, Supplier<T> request) {
    return get(what, DEFAULT_TIMEOUT, request);
  }

  /** Retries a request until it succeeds or the given timeout expires. */
  static <T> T get(String what, Duration timeout, Supplier<T> request) {
    AtomicReference<String> failure = new AtomicReference<>("");
    AtomicReference<@Nullable T> answer = new AtomicReference<>();
    var unused =
        Await.system()
            .until(
                () -> what + "; last seen: " + failure.get(),
                timeout,
                () -> {
                  try {
                    answer.set(request.get());
                    return true;
                  } catch (CompletionException | CapstanException notYet) {
                    failure.set(CapstanException.from(notYet).toString());
                    return false;
                  }
                });
    return requireNonNull(answer.get());
  }
}
