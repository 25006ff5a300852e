package io.capstan.backup;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Blocking calls to nodes. */
final class Calls {
  private static final Duration BACKOFF = Duration.ofSeconds(3);

  private Calls() {}

  /** Returns the result of a request, or throws its {@link CapstanException}. */
  static <T> T await(CompletionStage<T> request) {
    try {
      return request.toCompletableFuture().join();
    } catch (CompletionException e) {
      throw CapstanException.from(e);
    }
  }

  /** Waits before a retry. */
  static void backOff() {
    var unused = new Poll(Ticker.system(), BACKOFF).pause();
  }
}
