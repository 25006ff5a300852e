package io.capstan.internal.sdk.recipe;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.Transaction;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A worker's claim on an item of a queue. The claim is stored as a <em>mark</em>: a leased row next
 * to the item. The revision that created the mark fences the worker's later writes.
 *
 * @param value the item, or empty if it did not fit into the response to the claim
 */
public record Claim(
    ShardHistory shard,
    ByteString item,
    Optional<ByteString> value,
    long revision,
    ClaimLeases.Share lease) {
  private static final ByteString TAKEN = ByteString.copyFromUtf8("/taken");

  static boolean isMark(ByteString key) {
    return key.endsWith(TAKEN);
  }

  static ByteString markOf(ByteString item) {
    return item.concat(TAKEN);
  }

  static ByteString itemOf(ByteString mark) {
    return mark.substring(0, mark.size() - TAKEN.size());
  }

  /** Returns a transaction that marks and reads an item if it is free. */
  static Transaction.Builder ifFree(ByteString item, long lease) {
    ByteString mark = markOf(item);
    Transaction.Builder claim =
        Transaction.newBuilder()
            .addComparisons(created(mark, Comparison.Relation.RELATION_EQUAL, 0))
            .addComparisons(created(item, Comparison.Relation.RELATION_GREATER, 0));
    claim.addThenBuilder().getPutBuilder().setKey(mark).setLease(lease);
    claim.addThenBuilder().getRangeBuilder().setKeys(KeyRanges.one(item));
    return claim;
  }

  static Optional<ByteString> valueIn(RangeResult read) {
    return read.getRowsCount() == 0 ? Optional.empty() : Optional.of(read.getRows(0).getValue());
  }

  /** Reads the item. Returns empty if it has been deleted. */
  public CompletionStage<Optional<ByteString>> read() {
    return shard
        .range(Range.newBuilder().setKeys(KeyRanges.one(item)).build())
        .thenApply(result -> valueIn(result.getRange()));
  }

  /** Deletes the item. A failure keeps the lease, so that the write can still be settled. */
  public CompletionStage<HistoryResult> finish() {
    return deleteIfHeld(item, markOf(item))
        .thenApply(result -> {
          lease.release();
          return result;
        });
  }

  /** Returns the item to the queue, ignoring failures because the lease expires anyway. */
  public CompletionStage<Boolean> release() {
    return RawFailures.forgetIfUnknown(deleteIfHeld(markOf(item)))
        .handle((result, failure) -> {
          lease.release();
          return true;
        });
  }

  private CompletionStage<HistoryResult> deleteIfHeld(ByteString... keys) {
    Transaction.Builder delete =
        Transaction.newBuilder()
            .addComparisons(created(markOf(item), Comparison.Relation.RELATION_EQUAL, revision));
    for (ByteString key : keys) {
      delete.addThenBuilder().getDeleteBuilder().setKeys(KeyRanges.one(key));
    }
    return shard.transact(delete.build());
  }

  private static Comparison created(ByteString key, Comparison.Relation relation, long revision) {
    return Comparison.newBuilder()
        .setKeys(KeyRanges.one(key))
        .setRelation(relation)
        .setCreated(revision)
        .build();
  }
}
