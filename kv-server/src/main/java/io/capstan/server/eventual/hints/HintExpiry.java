package io.capstan.server.eventual.hints;

import io.capstan.runtime.Futures;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sweep that deletes hints whose value has expired, whether or not their target is reachable. A
 * wrong clock is harmless, because anti-entropy delivers the row of a deleted hint. Thread-safe.
 */
final class HintExpiry {
  private static final Logger LOG = LoggerFactory.getLogger(HintExpiry.class);
  private static final int PAGE_ROWS = 512;
  private static final long PAUSE_MILLIS_MIN = 5000;

  /** A sweep reads all of a node's hints, so the pause after it grows with their number. */
  private static final long ROWS_PER_PAUSE_MILLI = 20;

  private final HintStore hints;
  private final LongSupplier clockMillis;
  private final Executor background;
  private final Set<String> busy = ConcurrentHashMap.newKeySet();
  private final Map<String, Long> sweptMillis = new ConcurrentHashMap<>();

  HintExpiry(HintStore hints, LongSupplier clockMillis, Executor background) {
    this.hints = hints;
    this.clockMillis = clockMillis;
    this.background = background;
  }

  boolean isExpired(HintStore.Hint hint) {
    return HintStore.expiryMillis(hint.row()) <= clockMillis.getAsLong();
  }

  /** Starts a sweep if one of the node's hints may have expired and the pause is over. */
  void sweepIfDue(String node, long rows) {
    long now = clockMillis.getAsLong();
    long pause = Math.max(PAUSE_MILLIS_MIN, rows / ROWS_PER_PAUSE_MILLI);
    Long swept = sweptMillis.get(node);
    // The absolute value ends the pause if the clock was set back.
    boolean isPaused = swept != null && Math.abs(now - swept) < pause;
    if (!isPaused && hints.earliestExpiryMillis(node) <= now && busy.add(node)) {
      hints.resetEarliestExpiry(node);
      background.execute(() -> sweep(node, HintStore.START));
    }
  }

  private void sweep(String node, byte[] from) {
    try {
      HintStore.Page page = hints.page(node, from, PAGE_ROWS);
      CompletableFuture<?>[] removals =
          page.hints().stream().map(hint -> visit(node, hint)).toArray(CompletableFuture[]::new);
      Futures.onCompletion(
          CompletableFuture.allOf(removals),
          (done, failure) -> {
            if (failure == null && !page.isLast()) {
              background.execute(() -> sweep(node, page.next()));
            } else {
              end(node, failure == null);
            }
          });
    } catch (RuntimeException e) {
      LOG.debug("Cannot check the hints for {} for expiry; will retry", node, e);
      end(node, false);
    }
  }

  private CompletableFuture<?> visit(String node, HintStore.Hint hint) {
    if (isExpired(hint)) {
      return hints.expired(node, hint).toCompletableFuture();
    }
    hints.noteExpiry(node, HintStore.expiryMillis(hint.row()));
    return CompletableFuture.completedFuture(null);
  }

  private void end(String node, boolean isComplete) {
    if (!isComplete) {
      hints.noteExpiry(node, 0);
    }
    sweptMillis.put(node, clockMillis.getAsLong());
    busy.remove(node);
  }
}
