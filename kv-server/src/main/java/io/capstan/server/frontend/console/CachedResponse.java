package io.capstan.server.frontend.console;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A response cached for one second, so that many consoles cost no more than one. Thread-safe. */
final class CachedResponse<T> {
  private static final long AGE_MAX_NANOS = Duration.ofSeconds(1).toNanos();

  private final Supplier<CompletableFuture<T>> loader;
  private final Ticker ticker;
  private @Nullable CompletableFuture<T> latest;
  private long loadedNanos;

  CachedResponse(Supplier<CompletableFuture<T>> loader, Ticker ticker) {
    this.loader = loader;
    this.ticker = ticker;
  }

  /** Returns the cached response if it is in flight or under a second old, or else a new one. */
  synchronized CompletableFuture<T> get() {
    CompletableFuture<T> cached = latest;
    if (cached != null && (!cached.isDone() || ticker.nanos() - loadedNanos < AGE_MAX_NANOS)) {
      return cached;
    }
    loadedNanos = ticker.nanos();
    CompletableFuture<T> loaded = loader.get();
    latest = loaded;
    return loaded;
  }
}
