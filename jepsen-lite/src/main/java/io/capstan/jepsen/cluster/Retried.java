package io.capstan.jepsen.lab;

import static java.util.Objects.requireNonNull;

import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.Await;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Requests that are repeated until they succeed: on a busy machine, nodes miss deadlines. */
final class Retried {
  private static final Duration LONGEST = Duration.ofMinutes(1);

  private Retried() {}

  /**
   * The first answer.
   *
   * @param what is the case once it succeeds
   * @throws IllegalStateException when there is none within a minute
   */
  static <T> T get(String what, Supplier<T> request) {
    AtomicReference<String> failure = new AtomicReference<>("");
    AtomicReference<@Nullable T> answer = new AtomicReference<>();
    var unused =
        Await.system()
            .until(
                () -> what + "; last seen: " + failure.get(),
                LONGEST,
                () -> {
                  try {
                    answer.set(request.get());
                    return true;
                  } catch (CompletionException | CapstanException notYet) {
                    failure.set(notYet.toString());
                    return false;
                  }
                });
    return requireNonNull(answer.get());
  }
}
