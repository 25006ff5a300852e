package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.recipe.Claim;
import io.capstan.internal.sdk.recipe.IdleWorkers;
import io.capstan.internal.sdk.recipe.QueueClaims;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A distributed queue with acknowledgments. A taken item is hidden from other consumers for a
 * visibility timeout, and returns to its original position unless it is marked done in time. Each
 * item is therefore delivered at least once and marked done at most once. Immutable.
 *
 * <p>An item is stored in the row {@code {NAME}queue/NUMBER}. While it is taken, a leased row
 * exists under the same key plus {@code /taken}. The row {@code {NAME}queue} holds the item
 * counter.
 *
 * @param <V> the type of items
 */
public final class WorkQueue<V> {
  private final AsyncKeyspace<?, V> keyspace;
  private final Recipe recipe;

  WorkQueue(AsyncKeyspace<?, V> keyspace, String name) {
    this.keyspace = keyspace;
    this.recipe = new Recipe(keyspace.caller(), name, "queue");
  }

  /**
   * Appends an item after all items whose {@code add} call has already completed.
   *
   * @throws OutcomeUnknownException if the item may have been added. Settle the write before
   *     retrying, to avoid a duplicate.
   */
  public void add(V item) {
    byte[] value = keyspace.value(item);
    long number =
        recipe
            .await(
                "add", shard -> recipe.caller().keyspace().increment(recipe.key().toByteArray(), 1))
            .value()
            .value();
    byte[] key = recipe.key("/" + HexFormat.of().toHexDigits(number)).toByteArray();
    Call.await(
        recipe
            .caller()
            .blocking()
            .write("add", recipe.name(), sender -> sender.keyspace().put(key, value)));
  }

  /**
   * Takes the first item that is not currently taken. Concurrent calls of one client share their
   * requests, even through different {@code WorkQueue} objects.
   *
   * @param hidden the visibility timeout, within 100 ms after which the item returns to the queue;
   *     at least one second
   * @param wait how long to wait for an item; with zero, the result is empty only if no item is
   *     free
   * @return the item, or empty if none became available in time
   * @throws UnavailableException if the cluster is unavailable. The call can be retried, but an
   *     item may stay hidden until its timeout.
   */
  public Optional<Taken> take(Duration hidden, Duration wait) {
    Lease.checkTtl(hidden);
    long endNanos = Recipe.endOf(wait);
    QueueClaims claims = recipe.claims(keyspace.deadline());
    Optional<Taken> taken = Optional.empty();
    try {
      while (taken.isEmpty()) {
        QueueClaims.Result result = claim(claims, hidden);
        long left = endNanos - Ticker.system().nanos();
        if (result.claim().isPresent()) {
          taken = withValue(result.claim().get());
        } else if (left > 0) {
          awaitItem(claims.idle(), result.revision(), left);
        } else {
          break;
        }
      }
      return taken;
    } finally {
      claims.idle().left(taken.isPresent());
    }
  }

  private QueueClaims.Result claim(QueueClaims claims, Duration hidden) {
    CompletableFuture<QueueClaims.Result> result = new CompletableFuture<>();
    try {
      return Call.await(
          recipe
              .caller()
              .blocking()
              .read("take", recipe.name(), sender -> claims.claim(recipe::shard, hidden, result)));
    } catch (InterruptedRequestException e) {
      result.completeExceptionally(e);
      Futures.ignoreFailure(result.thenApply(late -> late.claim().map(Claim::release)));
      throw e;
    }
  }

  private Optional<Taken> withValue(Claim claim) {
    Optional<ByteString> value = claim.value();
    try {
      value = value.or(() -> recipe.await("take", shard -> claim.read()));
      return value.map(bytes -> new Taken(claim, bytes));
    } finally {
      if (value.isEmpty()) {
        Futures.ignoreFailure(claim.release());
      }
    }
  }

  private void awaitItem(IdleWorkers idle, long revision, long nanos) {
    CompletableFuture<Boolean> woken =
        Timers.system().completeAfter(Duration.ofNanos(nanos), new CompletableFuture<>(), false);
    try {
      recipe.awaitUnreported(shard -> idle.await(shard, revision, woken));
    } finally {
      woken.complete(false);
    }
  }

  /** An item that this process has taken. */
  public final class Taken {
    private final Claim claim;
    private final ByteString value;

    private Taken(Claim claim, ByteString value) {
      this.claim = claim;
      this.value = value;
    }

    /**
     * Returns the decoded item.
     *
     * @throws CodecException if the item cannot be decoded; {@link #done} can still remove it
     */
    public V value() {
      return keyspace.decodedValue(recipe.name(), value.toByteArray());
    }

    /**
     * Acknowledges the item and removes it from the queue.
     *
     * @return false if the item was already marked done, or had returned to the queue, where
     *     another consumer may take it
     * @throws OutcomeUnknownException if the item may have been removed; settle the write to find
     *     out
     */
    public boolean done() {
      return Call.await(
              recipe.caller().blocking().write("done", recipe.name(), sender -> claim.finish()))
          .getTransaction()
          .getSucceeded();
    }

    /** Returns the item to the queue immediately. */
    public void giveBack() {
      boolean unused = recipe.await("take", shard -> claim.release());
    }
  }
}
