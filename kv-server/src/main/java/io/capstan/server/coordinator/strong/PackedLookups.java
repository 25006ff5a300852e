package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Threads;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.core.Row;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.v1.GetResult;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The row lookups for packed gets in one shard. An event loop reads cached rows, and leaves the
 * rest to a worker. Many keys are read by several workers, because lookups that miss the row cache
 * would otherwise limit the leader to one core per client. Thread-safe.
 */
final class PackedLookups {
  static final int KEYS_PER_TASK = 128;

  private final RowReader rows;
  private final LockQueue locks;
  private final int keyspace;
  private final InstantSource clock;
  private final List<ByteString> keys;
  private final AtomicLong bytesLeft = new AtomicLong(PackedGetsResponse.BYTES_MAX);

  /** Each task sets its own range of elements. */
  private final List<@Nullable GetResult> results;

  PackedLookups(RowReader rows, int keyspace, InstantSource clock, List<ByteString> keys) {
    this.rows = rows;
    this.locks = rows.transactions().locks();
    this.keyspace = keyspace;
    this.clock = clock;
    this.keys = keys;
    this.results = Arrays.<@Nullable GetResult>asList(new GetResult[keys.size()]);
  }

  /**
   * Reads the keys. A key's result is null if its row is unreadable, may be locked, needs a tick to
   * expire, or does not fit in the response.
   *
   * @param handOver passes work from an event loop to the workers, in one task for all shards
   */
  CompletionStage<List<@Nullable GetResult>> read(
      Executor workers, InboundQueue handOver, Stages stages) {
    int size = keys.size();
    if (Threads.mayBlock()) {
      return read(0, size, workers);
    }
    int cached = readCached();
    if (cached == size) {
      return CompletableFuture.completedFuture(results);
    }
    Stages.Interval queued = stages.begin(Wait.QUEUE);
    return CompletableFuture.completedFuture(cached)
        .thenComposeAsync(
            from -> {
              queued.end();
              return read(from, size, workers);
            },
            task -> handOver.add(size - cached, task));
  }

  private CompletionStage<List<@Nullable GetResult>> read(int from, int to, Executor workers) {
    if (to - from <= KEYS_PER_TASK) {
      for (int position = from; position < to; position++) {
        var unused = lookUp(position, false);
      }
      return CompletableFuture.completedFuture(results);
    }
    int middle = (from + to) / 2;
    CompletionStage<?> secondHalf =
        CompletableFuture.completedFuture(middle)
            .thenComposeAsync(start -> read(start, to, workers), workers);
    return read(from, middle, workers).thenCombine(secondHalf, (all, same) -> all);
  }

  /**
   * Reads until the first cache miss or the end of the loop's budget, and returns the key count.
   */
  private int readCached() {
    LoopTasks loop = LoopTasks.current();
    int position = 0;
    while (position < keys.size() && loop.hasBudget() && lookUp(position, true)) {
      GetResult result = results.get(position++);
      loop.spend(LoopTasks.cost(1, result == null ? 0 : result.getValue().size()));
    }
    return position;
  }

  /** Sets or defers a key's result. Returns false instead if the cache alone does not suffice. */
  @SuppressWarnings("ReferenceEquality") // UNCACHED is a sentinel
  private boolean lookUp(int position, boolean cachedOnly) {
    ByteString key = keys.get(position);
    long stamp = locks.stamp();
    if (bytesLeft.get() <= 0
        || (!locks.isFreeSince(stamp) && locks.blocks(Claim.reading(keyspace, List.of(key))))) {
      return true;
    }
    try {
      Row row = cachedOnly ? rows.getCached(keyspace, key) : rows.get(keyspace, key);
      if (row == RowReader.UNCACHED) {
        return false;
      }
      results.set(position, result(row, stamp));
    } catch (CorruptRowException | StoreException unreadable) {
      // The single get reports the error.
    }
    return true;
  }

  private @Nullable GetResult result(@Nullable Row row, long lockStamp) {
    if (row == null) {
      // The row may have expired under a lock that was taken since the check.
      return locks.isFreeSince(lockStamp) ? GetResult.getDefaultInstance() : null;
    }
    boolean needsTick = row.expiryMillis() != 0 && !row.isLiveAt(clock.millis());
    return needsTick || bytesLeft.getAndAdd(-row.payload().size()) <= 0
        ? null
        : StrongReads.found(row);
  }
}
