package io.capstan;

import io.capstan.client.ShardHistory;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * A lease that this process keeps alive. Its rows are deleted when it is closed, or when the
 * cluster has not heard of it for its time to live.
 *
 * <p>The time is counted here from when a renewal was sent, so this process gives the lease up no
 * later than the cluster does, unless a node's clock jumps ahead. It can still end between {@link
 * #isAlive} and the next statement.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Lease implements AutoCloseable {
  private static final Duration TTL_MIN = Duration.ofSeconds(1);
  private static final int RENEWALS_PER_TTL = 3;
  private static final long RETRY_NANOS = 100_000_000;

  private final Ticker ticker = Ticker.system();
  private final ShardHistory shard;
  private final long id;
  private final long ttlNanos;
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private volatile long endNanos;

  private Lease(ShardHistory shard, long id, Duration ttl, long sentNanos) {
    this.shard = shard;
    this.id = id;
    this.ttlNanos = ttl.toNanos();
    this.endNanos = sentNanos + ttlNanos;
  }

  /**
   * Makes one, and waits for that.
   *
   * @param name for messages
   */
  static Lease keptAlive(
      Caller caller, Object name, CompletionStage<ShardHistory> shard, Duration ttl) {
    checkTtl(ttl);
    Lease lease =
        Call.await(caller.read("lease", name, sender -> shard.thenCompose(own -> grant(own, ttl))));
    lease.renewed(lease.endNanos - lease.ttlNanos);
    lease.endWhenDue();
    return lease;
  }

  static void checkTtl(Duration ttl) {
    if (ttl.compareTo(TTL_MIN) < 0) {
      throw new IllegalArgumentException("a lease lasts a second or longer, not " + ttl);
    }
  }

  private static CompletionStage<Lease> grant(ShardHistory shard, Duration ttl) {
    long sent = Ticker.system().nanos();
    return Recipe.repeatable(shard.grant(0, ttl))
        .thenApply(granted -> new Lease(shard, granted.getLease().getLease().getId(), ttl, sent));
  }

  /** For writes that are never sent again: whatever they leave goes with a lease. */
  static <T> CompletionStage<T> forgetting(CompletionStage<T> write) {
    return write.whenComplete(
        (done, failure) -> {
          if (failure != null) {
            UnknownWrite.of(failure).ifPresent(UnknownWrite::forget);
          }
        });
  }

  /** As rows have it in {@link Revision#lease}. */
  public long id() {
    return id;
  }

  /** False: it has ended, or may have. It never comes back. */
  public boolean isAlive() {
    if (ticker.nanos() - endNanos >= 0) {
      ended.complete(true);
    }
    return !ended.isDone();
  }

  /** Completes when {@link #isAlive} turns false, on a thread that may block. */
  public CompletionStage<Void> ended() {
    return ended.thenRunAsync(() -> {}, task -> Threads.start("capstan-lease-ended", task));
  }

  /** Runs a quick task when it ends. */
  void onEnd(Runnable task) {
    var unused = ended.thenRun(task);
  }

  ShardHistory shard() {
    return shard;
  }

  private void renew() {
    if (!isAlive()) {
      return;
    }
    long sent = ticker.nanos();
    var unused =
        forgetting(shard.keepAlive(id))
            .whenComplete(
                (done, failure) -> {
                  if (failure == null) {
                    renewed(sent);
                  } else if (Failures.isFor(io.capstan.error.Failure.LEASE_UNKNOWN, failure)) {
                    ended.complete(true);
                  } else {
                    after(RETRY_NANOS, this::renew);
                  }
                });
  }

  private void renewed(long sentNanos) {
    endNanos = sentNanos + ttlNanos;
    after(sentNanos + ttlNanos / RENEWALS_PER_TTL - ticker.nanos(), this::renew);
  }

  private void endWhenDue() {
    if (isAlive()) {
      after(endNanos - ticker.nanos(), this::endWhenDue);
    }
  }

  /** Not on the common pool, which the application may keep busy. */
  private static void after(long nanos, Runnable quickTask) {
    CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run)
        .execute(quickTask);
  }

  /** Ends it, and deletes its rows. When the cluster cannot be told, they go after its time. */
  @Override
  public void close() {
    ended.complete(true);
    var revoked = forgetting(shard.revoke(id)).handle((done, failure) -> true);
    if (Threads.mayBlock()) {
      boolean unused = revoked.toCompletableFuture().join();
    }
  }
}
