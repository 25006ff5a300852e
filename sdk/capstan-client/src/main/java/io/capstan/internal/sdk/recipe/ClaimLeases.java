package io.capstan.internal.sdk.recipe;

import io.capstan.client.ShardHistory;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The leases of one client's claims on a queue. Claims with the same visibility timeout share a
 * lease if they start within {@link #WINDOW}, which is added to its TTL so that no item returns
 * early. A lease is never renewed, and is revoked once all its claims have ended. Thread-safe.
 */
final class ClaimLeases {
  private static final Duration WINDOW = Duration.ofMillis(100);

  // Guarded by this.
  private final Map<Duration, Grant> open = new HashMap<>();

  /** A lease and its reference count, which includes one reference until the window ends. */
  private record Grant(
      ShardHistory shard, long sentNanos, CompletableFuture<Long> id, AtomicInteger references) {
    boolean isOpenIn(ShardHistory other) {
      return Ticker.system().nanos() - sentNanos < WINDOW.toNanos()
          && shard.isSameAs(other)
          && !id.isCompletedExceptionally();
    }

    void release() {
      if (references.decrementAndGet() == 0) {
        Futures.ignoreFailure(
            id.thenCompose(lease -> RawFailures.forgetIfUnknown(shard.revoke(lease))));
      }
    }
  }

  /** One claim's reference to a lease. */
  static final class Share {
    private final Grant grant;
    private final AtomicBoolean released = new AtomicBoolean();

    private Share(Grant grant) {
      this.grant = grant;
      grant.references().incrementAndGet();
    }

    CompletableFuture<Long> id() {
      return grant.id();
    }

    /** Drops the reference. Further calls do nothing. */
    void release() {
      if (released.compareAndSet(false, true)) {
        grant.release();
      }
    }
  }

  /** Returns a share of a lease that lasts for at least {@code hidden} from now. */
  synchronized Share share(ShardHistory shard, Duration hidden) {
    Grant grant = open.get(hidden);
    return new Share(grant != null && grant.isOpenIn(shard) ? grant : grant(shard, hidden));
  }

  private Grant grant(ShardHistory shard, Duration hidden) {
    long sent = Ticker.system().nanos();
    long millis = Math.min(hidden.plus(WINDOW).toMillis(), Limits.TTL_MILLIS_MAX);
    CompletableFuture<Long> id =
        RawFailures.repeatable(shard.grant(0, Duration.ofMillis(millis)))
            .thenApply(result -> result.getLease().getLease().getId())
            .toCompletableFuture();
    Grant grant = new Grant(shard, sent, id, new AtomicInteger(1));
    open.put(hidden, grant);
    Timers.system().schedule(WINDOW, () -> close(hidden, grant));
    return grant;
  }

  private void close(Duration hidden, Grant grant) {
    synchronized (this) {
      open.remove(hidden, grant);
    }
    grant.release();
  }
}
