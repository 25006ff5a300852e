package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.internal.sdk.callback.WaitingThread;
import io.capstan.internal.sdk.recipe.Waiters;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/**
 * Ownership of a lock, or leadership of an election, that lasts as long as its {@link Lease}.
 * Thread-safe.
 *
 * <p>The lease can expire while this process is paused or partitioned, so another process may take
 * over before this one notices. Send {@link #token} with every write to the protected resource, and
 * make the resource reject tokens lower than the highest it has seen.
 */
public final class Hold implements AutoCloseable {
  private final Lease lease;
  private final long token;

  private Hold(Lease lease, long token) {
    this.lease = lease;
    this.token = token;
  }

  /** Joins the wait queue and blocks until this waiter is first. Returns empty on timeout. */
  static Optional<Hold> await(Recipe recipe, ByteString value, Duration ttl, Duration wait) {
    WaitingThread.checkMayBlock();
    long endNanos = Recipe.endOf(wait);
    Lease lease = Lease.keptAlive(recipe.caller(), recipe.name(), recipe.shard(), ttl);
    Optional<Hold> hold = Optional.empty();
    try (Waiters.View view = recipe.waiters().view(lease.shard())) {
      WaitQueue queue = new WaitQueue(view, recipe.key());
      hold =
          Call.await(
              recipe
                  .caller()
                  .blocking()
                  .read(
                      recipe.kind(), recipe.name(), sender -> turn(queue, lease, value, endNanos)));
      return hold;
    } finally {
      if (hold.isEmpty()) {
        lease.close(); // also deletes this waiter's row
      }
    }
  }

  private static CompletionStage<Optional<Hold>> turn(
      WaitQueue queue, Lease lease, ByteString value, long endNanos) {
    CompletableFuture<Boolean> checked = new CompletableFuture<>();
    CompletableFuture<WaitQueue.Members> turn =
        queue.awaitTurn(lease.id(), value, () -> checked.complete(true));
    lease.onEnd(() -> turn.completeExceptionally(leaseEnded()));
    // Start the timeout after the first check, so that a free lock is always acquired.
    Futures.reportFailure(
        checked.thenRun(
            () ->
                Futures.ignoreFailure(
                    Timers.pooled()
                        .failAfter(Duration.ofNanos(endNanos - Ticker.system().nanos()), turn))));
    return RawFailures.repeatable(turn)
        .thenApply(
            members -> Optional.of(new Hold(lease, members.first().orElseThrow().getCreated())))
        .exceptionallyCompose(
            failure ->
                Futures.unwrap(failure) instanceof TimeoutException
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(
                        RawFailures.isFor(io.capstan.error.Failure.LEASE_UNKNOWN, failure)
                            ? leaseEnded()
                            : failure));
  }

  private static RuntimeException leaseEnded() {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.UNAVAILABLE,
        "the lease expired while waiting because it could not be renewed");
  }

  /** Returns the fencing token, which is higher than that of every previous holder. */
  public long token() {
    return token;
  }

  /** Returns false once the lease may have ended. Stop using the protected resource then. */
  public boolean isHeld() {
    return lease.isAlive();
  }

  /** Returns a stage that completes when {@link #isHeld} becomes false. Its callbacks may block. */
  public CompletionStage<Void> ended() {
    return lease.ended();
  }

  /**
   * Releases the lock or leadership. If the cluster is unreachable, the release takes effect when
   * the lease expires.
   */
  @Override
  public void close() {
    lease.close();
  }
}
