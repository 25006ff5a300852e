package io.capstan;

import io.capstan.client.ShardHistory;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A lease that this process renews automatically. Its rows are deleted when it is closed, or when
 * the cluster receives no renewal within the TTL. Thread-safe.
 *
 * <p>The client measures the TTL from the time a renewal was sent, so it considers the lease
 * expired no later than the cluster does, unless a node's clock jumps ahead. The lease can still
 * expire right after {@link #isAlive} returns true.
 */
public final class Lease implements AutoCloseable {
  private static final Duration TTL_MIN = Duration.ofSeconds(1);
  private static final int RENEWALS_PER_TTL = 3;
  private static final long RETRY_NANOS = 100_000_000;

  private final Ticker ticker = Ticker.system();
  private final ShardHistory shard;
  private final Callbacks callbacks;
  private final long id;
  private final long ttlNanos;
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private volatile long endNanos;

  private Lease(ShardHistory shard, Callbacks callbacks, long id, Duration ttl, long sentNanos) {
    this.shard = shard;
    this.callbacks = callbacks;
    this.id = id;
    this.ttlNanos = ttl.toNanos();
    this.endNanos = sentNanos + ttlNanos;
  }

  /**
   * Blocks until a lease is granted, and starts renewing it.
   *
   * @param name identifies the request in messages
   */
  static Lease keptAlive(
      Caller caller, Object name, CompletionStage<ShardHistory> shard, Duration ttl) {
    checkTtl(ttl);
    CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
    try {
      return Call.await(
          caller
              .blocking()
              .read(
                  "lease",
                  name,
                  sender ->
                      shard
                          .thenCompose(own -> grant(own, caller.threads(), ttl))
                          .thenApply(lease -> lease.start(abandoned))));
    } catch (RuntimeException | Error e) {
      abandoned.complete(true);
      throw e;
    }
  }

  /** Starts the renewals as soon as the grant arrives, before any application code runs. */
  private Lease start(CompletionStage<Boolean> abandoned) {
    Futures.reportFailure(abandoned.thenAccept(ended::complete));
    renewed(endNanos - ttlNanos);
    endWhenDue();
    return this;
  }

  static void checkTtl(Duration ttl) {
    if (ttl.compareTo(TTL_MIN) < 0) {
      throw new IllegalArgumentException("the lease TTL must be at least 1 second, not " + ttl);
    }
  }

  private static CompletionStage<Lease> grant(
      ShardHistory shard, Callbacks callbacks, Duration ttl) {
    long sent = Ticker.system().nanos();
    return RawFailures.repeatable(shard.grant(0, ttl))
        .thenApply(granted ->
            new Lease(shard, callbacks, granted.getLease().getLease().getId(), ttl, sent));
  }

  /** Returns the lease id, as reported by {@link Revision#lease}. */
  public long id() {
    return id;
  }

  /** Returns false, permanently, once the lease has ended or may have ended. */
  public boolean isAlive() {
    if (ticker.nanos() - endNanos >= 0) {
      ended.complete(true);
    }
    return !ended.isDone();
  }

  /**
   * Returns a stage that completes when {@link #isAlive} becomes false. Its callbacks may block.
   */
  public CompletionStage<Void> ended() {
    return ended.thenRunAsync(() -> {}, callbacks::executeNow);
  }

  /** Runs {@code task}, which must be fast, when the lease ends. */
  void onEnd(Runnable task) {
    Futures.reportFailure(ended.thenRun(task));
  }

  ShardHistory shard() {
    return shard;
  }

  private void renew() {
    if (!isAlive()) {
      return;
    }
    long sent = ticker.nanos();
    Futures.onCompletion(
        RawFailures.forgetIfUnknown(shard.keepAlive(id)),
        (done, failure) -> {
          if (failure == null) {
            renewed(sent);
          } else if (RawFailures.isFor(io.capstan.error.Failure.LEASE_UNKNOWN, failure)) {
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

  /**
   * Schedules a task on the system's timer thread, which the application's callbacks do not occupy.
   */
  private static void after(long nanos, Runnable quickTask) {
    Timers.system().schedule(Duration.ofNanos(nanos), quickTask);
  }

  /**
   * Revokes the lease and deletes its rows. If the cluster is unreachable, the rows are deleted
   * when the lease expires.
   */
  @Override
  public void close() {
    ended.complete(true);
    var revoked = RawFailures.forgetIfUnknown(shard.revoke(id)).handle((done, failure) -> true);
    if (Threads.mayBlock()) {
      boolean unused = revoked.toCompletableFuture().join();
    }
  }
}
