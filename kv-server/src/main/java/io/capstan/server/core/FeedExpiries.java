package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.FeedConfig;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.OwnershipRecord.Phase;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.transaction.Claim;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rule that makes exactly one shard report each expiry, in order with the row's other changes.
 * An expired row of a feed stays stored, and invisible, while its slice is in transit or a
 * transaction has locked it, or until an entry has room for its previous value.
 */
record FeedExpiries(
    ChangeCapture capture, @Nullable OwnershipRecord ownership, TransactionTable transactions)
    implements MutableRows.Expiries {
  @Override
  public boolean postpones(int keyspace, ByteString key) {
    FeedConfig feed = capture.feeds().running(keyspace);
    if (feed == null) {
      return false;
    }
    boolean migrates =
        ownership != null
            && (ownership.getPhase() == Phase.PHASE_FROZEN
                || ownership.getPhase() == Phase.PHASE_RECEIVING);
    return (migrates && !serves(keyspace, feed, key))
        || transactions.blocks(Claim.reading(keyspace, List.of(key)))
        || !capture.feeds().previous().admitsExpiry(keyspace, key, capture.rows());
  }

  @Override
  public void removed(int keyspace, ByteString key, long expiryMillis) {
    Row row = capture.feeds().previous().takeExpired(keyspace, key);
    FeedConfig feed = capture.feeds().running(keyspace);
    if (feed != null && serves(keyspace, feed, key)) {
      capture.expired(
          keyspace, key, row, expiryMillis, capture.feeds().clockMillis(capture.time()));
    }
  }

  private boolean serves(int keyspace, FeedConfig feed, ByteString key) {
    return ownership == null
        || feed.getPinned()
        || ownership.getPinnedList().contains(keyspace)
        || SliceRanges.keyFilter(ownership.getServed(), feed.getHashTags()).test(key);
  }
}
