package io.capstan.server.admin;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A response cached for one second, so that many consoles cost no more than one. Thread-safe. */
final class CachedResponse {
  private static final long AGE_MAX_NANOS = Duration.ofSeconds(1).toNanos();

  private final Supplier<CompletableFuture<String>> question;
  private final Ticker ticker;
  private @Nullable CompletableFuture<String> latest;
  private long askedNanos;

  CachedResponse(Supplier<CompletableFuture<String>> question, Ticker ticker) {
    this.question = question;
    this.ticker = ticker;
  }

  /** Returns the cached response if it is in flight or under a second old, or else a new one. */
  synchronized CompletableFuture<String> get() {
    CompletableFuture<String> known = latest;
    if (known != null && (!known.isDone() || ticker.nanos() - askedNanos < AGE_MAX_NANOS)) {
      return known;
    }
    askedNanos = ticker.nanos();
    CompletableFuture<String> asked = question.get();
    latest = asked;
    return asked;
  }
}
