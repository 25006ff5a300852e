package io.capstan.client;

import io.capstan.client.retry.Request;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.BatchKeys;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.Operation;
import io.capstan.v1.Transact;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The invalidation of near caches by their client's writes, ahead of the feed.
 *
 * @param caches the caches by keyspace name
 */
record OwnWrites(Map<String, NearCache> caches) {
  /** Removes the rows that a write may have changed, or whose condition it may have found stale. */
  void ended(Request write) {
    for (Transact.Step step : write.operation().getTransact().getStepsList()) {
      CachedRows rows = rowsOf(TransactSteps.keyspace(write.header(), step));
      if (rows != null && TransactSteps.writes(step)) {
        rows.invalidate(TransactSteps.key(step));
      }
    }
    CachedRows rows = rowsOf(write.header().getKeyspace());
    if (rows != null) {
      invalidate(rows, write.operation());
    }
  }

  private static void invalidate(CachedRows rows, Operation write) {
    switch (write.getKindCase()) {
      case PUT -> rows.invalidate(write.getPut().getKey());
      case DELETE -> rows.invalidate(write.getDelete().getKey());
      case COMPARE_AND_SET -> rows.invalidate(write.getCompareAndSet().getKey());
      case INCREMENT -> rows.invalidate(write.getIncrement().getKey());
      case TOUCH -> rows.invalidate(write.getTouch().getKey());
      case GET_AND_SET -> rows.invalidate(write.getGetAndSet().getKey());
      case BATCH_WRITE -> BatchKeys.of(write.getBatchWrite()).forEach(rows::invalidate);
      case DELETE_RANGE -> {
        DeleteRange range = write.getDeleteRange();
        rows.deleted(KeyRanges.of(range.getPrefix(), range.getStart(), range.getEnd()));
      }
      default -> {}
    }
  }

  private @Nullable CachedRows rowsOf(String keyspace) {
    NearCache cache = caches.get(keyspace);
    return cache == null ? null : cache.rows();
  }
}
