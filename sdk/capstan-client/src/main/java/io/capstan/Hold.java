package io.capstan;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.internal.sdk.recipe.RowHold;
import io.capstan.internal.sdk.recipe.Waiters;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Ownership of a lock, or leadership of an election, which this process renews until it is closed
 * or lost. Thread-safe.
 *
 * <p>The TTL can pass while this process is paused or partitioned, so another process may take over
 * before this one notices. Protect writes to Capstan with {@link TransactionContext#require}. Send
 * {@link #token} with every write to any other resource, and make the resource reject tokens lower
 * than the highest it has seen.
 */
public final class Hold implements AutoCloseable {
  private final Recipe recipe;
  private final long token;

  // A hold has a lease in a keyspace with history, and rows in any other.
  private final @Nullable Lease lease;
  private final @Nullable RowHold rows;

  private Hold(Recipe recipe, Lease lease, long token) {
    this.recipe = recipe;
    this.token = token;
    this.lease = lease;
    this.rows = null;
  }

  Hold(Recipe recipe, RowHold rows) {
    this.recipe = recipe;
    this.token = rows.token();
    this.lease = null;
    this.rows = rows;
  }

  /** Blocks until the lock is acquired. Returns empty on timeout. */
  static Optional<Hold> await(Recipe recipe, ByteString value, Duration ttl, Duration wait) {
    Lease.checkTtl(ttl);
    long endNanos = Recipe.endOf(wait);
    return RowLock.choose(
        recipe,
        lock -> lock.acquire(value, ttl, endNanos),
        () -> queue(recipe, value, ttl, endNanos));
  }

  /** Joins the wait queue and blocks until this waiter is first. Returns empty on timeout. */
  private static Optional<Hold> queue(
      Recipe recipe, ByteString value, Duration ttl, long endNanos) {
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
                      recipe.kind(),
                      recipe.name(),
                      sender -> turn(recipe, queue, lease, value, endNanos)));
      return hold;
    } finally {
      if (hold.isEmpty()) {
        lease.close(); // also deletes this waiter's row
      }
    }
  }

  private static CompletionStage<Optional<Hold>> turn(
      Recipe recipe, WaitQueue queue, Lease lease, ByteString value, long endNanos) {
    CompletableFuture<Boolean> checked = new CompletableFuture<>();
    CompletableFuture<WaitQueue.Members> turn =
        queue.awaitTurn(lease.id(), value, () -> checked.complete(true));
    lease.onEnd(() -> turn.completeExceptionally(leaseEnded()));
    // Start the timeout after the first check, so that a free lock is always acquired.
    Futures.reportFailure(
        checked.thenRun(() ->
            Futures.ignoreFailure(
                Timers.pooled()
                    .failAfter(Duration.ofNanos(endNanos - Ticker.system().nanos()), turn))));
    return RawFailures.repeatable(turn)
        .thenApply(members ->
            Optional.of(new Hold(recipe, lease, members.first().orElseThrow().getCreated())))
        .exceptionallyCompose(failure ->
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

  /** Returns false once the lock may have been lost. Stop using the protected resource then. */
  public boolean isHeld() {
    return rows == null ? requireNonNull(lease).isAlive() : rows.isHeld();
  }

  /** Returns a stage that completes when {@link #isHeld} becomes false. Its callbacks may block. */
  public CompletionStage<Void> ended() {
    return rows == null
        ? requireNonNull(lease).ended()
        : rows.ended().thenRunAsync(() -> {}, recipe.caller().threads()::executeNow);
  }

  /**
   * Releases the lock or leadership. If the cluster is unreachable, the release takes effect when
   * the TTL has passed, at the latest.
   */
  @Override
  public void close() {
    if (rows == null) {
      requireNonNull(lease).close();
      return;
    }
    CompletableFuture<?> released = rows.release();
    if (Threads.mayBlock()) {
      released.join();
    }
  }

  Caller caller() {
    return recipe.caller();
  }

  /** Returns the rows that a transaction can require. */
  RowHold rows() {
    if (rows == null) {
      throw io.capstan.error.CapstanException.of(
          io.capstan.error.Failure.OPERATION_UNSUPPORTED,
          "cannot require %s, which has history; keep it in a STRONG keyspace without history"
              .formatted(recipe.describe()));
    }
    return rows;
  }

  /** Returns the failure of a transaction that required this hold after it was lost. */
  LockLostException lost() {
    var cause =
        io.capstan.error.CapstanException.of(
            io.capstan.error.Failure.LEASE_UNKNOWN,
            "%s with token %d was released or taken over, so nothing was written; acquire it again"
                .formatted(recipe.describe(), token));
    return new LockLostException(Transactions.VERB + ": " + cause.error().getMessage(), cause);
  }
}
