package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.RowRevision;
import io.capstan.v1.TransactionResult;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;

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
  private static final ByteString TAKEN = ByteString.copyFromUtf8("/taken");
  private static final int PAGE_ROWS = 64;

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
        recipe.caller().write("add", recipe.name(), sender -> sender.keyspace().put(key, value)));
  }

  /**
   * Takes the first item that is not currently taken.
   *
   * @param hidden the visibility timeout, after which the item returns to the queue; at least one
   *     second
   * @param wait how long to wait for an item; zero does not wait
   * @return the item, or empty if none became available in time
   * @throws UnavailableException if the cluster is unavailable. The call can be retried, but an
   *     item may stay hidden until its timeout.
   */
  public Optional<Taken> take(Duration hidden, Duration wait) {
    Lease.checkTtl(hidden);
    long endNanos = Recipe.endOf(wait);
    while (true) {
      Free free = firstFree();
      long left = endNanos - Ticker.system().nanos();
      if (free.key().isPresent()) {
        Optional<Taken> taken = claim(free.key().get(), hidden);
        if (taken.isPresent()) {
          return taken;
        }
      } else if (left <= 0) {
        return Optional.empty();
      } else {
        recipe.awaitChange(free.revision(), left);
      }
    }
  }

  /** The key of the first available item, if any, as of a revision. */
  private record Free(Optional<ByteString> key, long revision) {}

  private Free firstFree() {
    Range first =
        Range.newBuilder()
            .setKeys(KeyRanges.prefix(recipe.key("/")))
            .setKeysOnly(true)
            .setLimit(PAGE_ROWS)
            .build();
    HistoryResult page = recipe.await("take", shard -> shard.range(first));
    long revision = page.getRevision();
    ByteString item = null;
    while (true) {
      for (RowRevision row : page.getRange().getRowsList()) {
        boolean isMark = row.getKey().endsWith(TAKEN);
        if (item != null && !row.getKey().equals(item.concat(TAKEN))) {
          return new Free(Optional.of(item), revision);
        }
        item = isMark ? null : row.getKey();
      }
      if (!page.getRange().hasNext()) {
        return new Free(Optional.ofNullable(item), revision);
      }
      Range next = page.getRange().getNext();
      page = recipe.await("take", shard -> shard.range(next));
    }
  }

  /** Claims an item, or returns empty if another consumer claimed it first. */
  private Optional<Taken> claim(ByteString key, Duration hidden) {
    long lease =
        recipe.await("take", shard -> shard.grant(0, hidden)).getLease().getLease().getId();
    var claim = io.capstan.v1.Transaction.newBuilder();
    claim.addComparisons(created(key, Comparison.Relation.RELATION_GREATER, 0));
    claim.addComparisons(created(key.concat(TAKEN), Comparison.Relation.RELATION_EQUAL, 0));
    claim.addThenBuilder().getPutBuilder().setKey(key.concat(TAKEN)).setLease(lease);
    claim.addThenBuilder().getRangeBuilder().setKeys(KeyRanges.one(key));
    HistoryResult done =
        recipe
            .await(
                "take",
                shard ->
                    Recipe.unless(
                        io.capstan.error.Failure.LEASE_UNKNOWN, shard.transact(claim.build())))
            .orElse(HistoryResult.getDefaultInstance());
    TransactionResult result = done.getTransaction();
    if (!result.getSucceeded() || result.getSteps(1).getRange().getRowsCount() == 0) {
      revoke(lease);
      return Optional.empty();
    }
    byte[] value = result.getSteps(1).getRange().getRows(0).getValue().toByteArray();
    return Optional.of(new Taken(key, value, lease, done.getRevision()));
  }

  private static Comparison created(ByteString key, Comparison.Relation relation, long revision) {
    return Comparison.newBuilder()
        .setKeys(KeyRanges.one(key))
        .setRelation(relation)
        .setCreated(revision)
        .build();
  }

  /** Revokes a lease, ignoring failures because the lease expires anyway. */
  private void revoke(long lease) {
    boolean unused =
        recipe.await(
            "take",
            (ShardHistory shard) ->
                Lease.forgetIfUnknown(shard.revoke(lease)).handle((done, failure) -> true));
  }

  /** An item that this process has taken. */
  public final class Taken {
    private final ByteString key;
    private final byte[] value;
    private final long lease;
    private final long takenAt;

    private Taken(ByteString key, byte[] value, long lease, long takenAt) {
      this.key = key;
      this.value = value;
      this.lease = lease;
      this.takenAt = takenAt;
    }

    /**
     * Returns the decoded item.
     *
     * @throws CodecException if the item cannot be decoded; {@link #done} can still remove it
     */
    public V value() {
      return keyspace.decodedValue(recipe.name(), value);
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
      var remove = io.capstan.v1.Transaction.newBuilder();
      remove.addComparisons(
          created(key.concat(TAKEN), Comparison.Relation.RELATION_EQUAL, takenAt));
      remove.addThenBuilder().getDeleteBuilder().setKeys(KeyRanges.prefix(key));
      Call.checkMayBlock();
      boolean removed =
          Call.await(
                  recipe
                      .caller()
                      .write(
                          "done",
                          recipe.name(),
                          sender ->
                              recipe.shard().thenCompose(shard -> shard.transact(remove.build()))))
              .getTransaction()
              .getSucceeded();
      revoke(lease);
      return removed;
    }

    /** Returns the item to the queue immediately. */
    public void giveBack() {
      revoke(lease);
    }
  }
}
