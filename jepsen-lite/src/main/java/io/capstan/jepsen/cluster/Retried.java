package io.capstan.jepsen.cluster;

import static java.util.Objects.requireNonNull;

import io.capstan.error.CapstanException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Requests that are repeated until they succeed: on a busy machine, nodes miss deadlines. */
public final class Retried {
  private static final Duration LONGEST = Duration.ofMinutes(1);

  private Retried() {}

  /**
   * The first answer.
   *
   * @param what is the case once it succeeds
   * @throws IllegalStateException when there is none within a minute
   */
  public static <T> T get(String what, Supplier<T> request) {
    return get(what, LONGEST, request);
  }

  /** The same with another limit. */
  static <T> T get(String what, Duration longest, Supplier<T> request) {
    AtomicReference<String> failure = new AtomicReference<>("");
    AtomicReference<@Nullable T> answer = new AtomicReference<>();
    var unused =
        Await.system()
            .until(
                () -> what + "; last seen: " + failure.get(),
                longest,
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
