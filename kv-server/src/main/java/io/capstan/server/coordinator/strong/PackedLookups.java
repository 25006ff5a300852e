package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.core.Row;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.v1.GetResult;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The row lookups for one pack of gets in a STRONG keyspace. A large pack is read by several
 * threads, because lookups that miss the row cache would otherwise limit the leader to one core per
 * client. Thread-safe.
 */
final class PackedLookups {
  static final int KEYS_PER_TASK = 128;

  private final Function<ByteString, @Nullable Row> rows;
  private final LockQueue locks;
  private final int keyspace;
  private final InstantSource clock;
  private final AtomicLong bytesLeft = new AtomicLong(PackedGetsResponse.BYTES_MAX);

  PackedLookups(
      Function<ByteString, @Nullable Row> rows,
      LockQueue locks,
      int keyspace,
      InstantSource clock) {
    this.locks = locks;
    this.keyspace = keyspace;
    this.rows = rows;
    this.clock = clock;
  }

  /**
   * Reads the keys on the calling thread and on {@code workers}. A key's result is null if its row
   * is unreadable, may be locked, needs a tick to expire, or does not fit in the response.
   */
  CompletionStage<List<@Nullable GetResult>> read(List<ByteString> keys, Executor workers) {
    int size = keys.size();
    if (size <= KEYS_PER_TASK) {
      List<@Nullable GetResult> results = new ArrayList<>(size);
      keys.forEach(key -> results.add(bytesLeft.get() > 0 ? lookUp(key) : null));
      return CompletableFuture.completedFuture(results);
    }
    CompletionStage<List<@Nullable GetResult>> secondHalf =
        CompletableFuture.completedFuture(keys.subList(size / 2, size))
            .thenComposeAsync(half -> read(half, workers), workers);
    return read(keys.subList(0, size / 2), workers)
        .thenCombine(
            secondHalf,
            (results, more) -> {
              results.addAll(more);
              return results;
            });
  }

  private @Nullable GetResult lookUp(ByteString key) {
    long stamp = locks.stamp();
    if (!locks.isFreeSince(stamp) && locks.blocks(Claim.reading(keyspace, List.of(key)))) {
      return null;
    }
    Row row;
    try {
      row = rows.apply(key);
    } catch (CorruptRowException | StoreException e) {
      return null;
    }
    if (row == null) {
      // The row may have expired under a lock that was taken since the check.
      return locks.isFreeSince(stamp) ? GetResult.getDefaultInstance() : null;
    }
    boolean needsTick = row.expiryMillis() != 0 && !row.isLiveAt(clock.millis());
    return needsTick || bytesLeft.getAndAdd(-row.payload().size()) <= 0
        ? null
        : StrongReads.found(row);
  }
}
