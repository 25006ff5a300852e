package io.capstan.client;

import static java.util.Objects.requireNonNull;

import io.capstan.client.retry.Request;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.TransactSteps;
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
    switch (OperationTraits.of(write).rows()) {
      case ONE -> rows.invalidate(requireNonNull(OperationTraits.onlyKey(write)));
      case BATCH -> OperationTraits.keys(write).forEach(rows::invalidate);
      case RANGE -> rows.deleted(OperationTraits.range(write));
      // Steps name their own keyspaces, and a keyspace with history has no near cache.
      case INDEXED, STEPS, IN_SHARD, NONE -> {}
    }
  }

  private @Nullable CachedRows rowsOf(String keyspace) {
    NearCache cache = caches.get(keyspace);
    return cache == null ? null : cache.rows();
  }
}
