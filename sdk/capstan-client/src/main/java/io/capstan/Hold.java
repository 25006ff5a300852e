package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A lock that is held, or an election that was won, for as long as a {@link Lease} lives.
 *
 * <p>The lease can end while this process is paused or cut off, and then another one holds before
 * this one knows. So send {@link #token} with every write to what is protected, and have that
 * refuse a lower token than it has seen.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Hold implements AutoCloseable {
  private final Lease lease;
  private final long token;

  private Hold(Lease lease, long token) {
    this.lease = lease;
    this.token = token;
  }

  /** Joins those who wait, and waits to be first; empty: the time is over. */
  static Optional<Hold> await(Recipe recipe, ByteString value, Duration ttl, Duration wait) {
    Call.checkMayBlock();
    long endNanos = Recipe.endOf(wait);
    Lease lease = Lease.keptAlive(recipe.caller(), recipe.name(), recipe.shard(), ttl);
    WaitQueue queue = new WaitQueue(lease.shard(), recipe.key());
    Optional<Hold> hold = Optional.empty();
    try {
      hold =
          Call.await(
              recipe
                  .caller()
                  .read(
                      recipe.kind(), recipe.name(), sender -> turn(queue, lease, value, endNanos)));
      return hold;
    } finally {
      if (hold.isEmpty()) {
        lease.close(); // and with it goes the row
      }
    }
  }

  private static CompletionStage<Optional<Hold>> turn(
      WaitQueue queue, Lease lease, ByteString value, long endNanos) {
    CompletableFuture<Boolean> looked = new CompletableFuture<>();
    CompletableFuture<WaitQueue.Members> turn =
        queue.awaitTurn(lease.id(), value, () -> looked.complete(true));
    lease.onEnd(() -> turn.completeExceptionally(leaseEnded()));
    var unused = // however short the wait, a lock that is free is taken
        looked.thenRun(
            () -> turn.orTimeout(endNanos - Ticker.system().nanos(), TimeUnit.NANOSECONDS));
    return Recipe.repeatable(turn)
        .thenApply(
            members -> Optional.of(new Hold(lease, members.first().orElseThrow().getCreated())))
        .exceptionallyCompose(
            failure ->
                Failures.cause(failure) instanceof TimeoutException
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(
                        Failures.isFor(io.capstan.error.Failure.LEASE_UNKNOWN, failure)
                            ? leaseEnded()
                            : failure));
  }

  private static RuntimeException leaseEnded() {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.UNAVAILABLE, "the lease could not be kept alive while it waited");
  }

  /** The fencing token: higher than that of everybody who held before. */
  public long token() {
    return token;
  }

  /** False: the lease has ended, or may have; stop what the hold was for. */
  public boolean isHeld() {
    return lease.isAlive();
  }

  /** Completes when {@link #isHeld} turns false, on a thread that may block. */
  public CompletionStage<Void> ended() {
    return lease.ended();
  }

  /** Lets the next one hold; after the lease's time when the cluster cannot be told. */
  @Override
  public void close() {
    lease.close();
  }
}
