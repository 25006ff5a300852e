package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.peer.v1.CopyShardRequest;
import io.capstan.peer.v1.CopyShardResponse;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * The open snapshots of this node's STRONG shards, which nodes of releases 2 and 3 fetch row by
 * row.
 *
 * <p>A snapshot is released after being idle for {@link #IDLE_MAX}. The log entries that follow it
 * are retained for longer; see {@link LogHolds}. Thread-safe.
 */
public final class ShardSnapshots {
  static final Duration IDLE_MAX = Duration.ofSeconds(30);

  private static final long CHUNK_BYTES = 1 << 20;
  private static final int ENTRY_OVERHEAD_BYTES = 16;
  private static final PageLimit STEP = new PageLimit(1000, CHUNK_BYTES);

  private final Supplier<RowStore> rows;
  private final UnaryOperator<List<RowKey>> prefixFilter;
  private final LogHolds holds;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final Map<Long, Open> open = new ConcurrentHashMap<>();

  private static final class Open {
    private final int shard;
    private final RowStore.View view;
    private final List<RowKey> prefixes;
    private final long index;
    private volatile long usedNanos;

    Open(ShardKeys keys, RowStore.View view, List<RowKey> prefixes, long usedNanos) {
      this.shard = keys.shard();
      this.view = view;
      this.prefixes = prefixes;
      this.index = AppliedRecords.read(view, keys).map(AppliedRecord::getIndex).orElse(-1L);
      this.usedNanos = usedNanos;
    }
  }

  /**
   * Creates an instance with no open snapshots.
   *
   * @param rows supplies the current store
   * @param prefixFilter selects which of a shard's key prefixes are transferred
   */
  public ShardSnapshots(
      Supplier<RowStore> rows,
      UnaryOperator<List<RowKey>> prefixFilter,
      Ticker ticker,
      RandomGenerator random) {
    this.rows = rows;
    this.prefixFilter = prefixFilter;
    this.ticker = ticker;
    this.holds = new LogHolds(ticker);
    this.random = random;
  }

  /** Returns a chunk of a snapshot, taking a new snapshot if the request names none. May block. */
  public CopyShardResponse answer(CopyShardRequest request) {
    long id = request.getSnapshot();
    if (id == 0) {
      id = random.nextLong() | 1; // never 0
      begin(id, request);
    }
    Open snapshot = open.get(id);
    if (snapshot == null) {
      return CopyShardResponse.getDefaultInstance();
    }
    snapshot.usedNanos = ticker.nanos();
    holds.renew(snapshot.shard, request.getReceiver());
    return chunk(snapshot, request.getFrom().toByteArray()).setSnapshot(id).build();
  }

  private void begin(long id, CopyShardRequest request) {
    holds.begin(
        request.getShard(), request.getReceiver(), () -> open(id, request.getShard()).index);
  }

  private Open open(long id, int shard) {
    RowStore.View view = rows.get().uncachedSnapshot();
    try {
      ShardKeys keys = new ShardKeys(shard);
      Open snapshot =
          new Open(
              keys, view, prefixFilter.apply(ShardContents.prefixes(view, keys)), ticker.nanos());
      open.put(id, snapshot);
      return snapshot;
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  private static CopyShardResponse.Builder chunk(Open snapshot, byte[] from) {
    CopyShardResponse.Builder chunk = CopyShardResponse.newBuilder();
    long bytes = 0;
    for (RowKey prefix : snapshot.prefixes) {
      byte[] start = prefix.toBytes();
      byte[] first = Arrays.compareUnsigned(from, start) > 0 ? from : start;
      for (Entry entry : snapshot.view.entries(first, prefix.toPrefixEndBytes(), STEP)) {
        ByteString key = UnsafeByteOperations.unsafeWrap(entry.key());
        if (bytes >= CHUNK_BYTES) {
          return chunk.setNext(key);
        }
        ByteString value = UnsafeByteOperations.unsafeWrap(entry.value());
        chunk.addEntriesBuilder().setKey(key).setValue(value);
        bytes += ENTRY_OVERHEAD_BYTES + key.size() + value.size();
      }
    }
    return chunk;
  }

  /** Returns the log entries that the receivers of snapshots still need. */
  public LogHolds holds() {
    return holds;
  }

  /** Releases idle snapshots. Called periodically. */
  public void endIdle() {
    long now = ticker.nanos();
    end(snapshot -> now - snapshot.usedNanos > IDLE_MAX.toNanos());
  }

  /** Releases the snapshots of a shard whose rows are about to be replaced. */
  public void end(int shard) {
    end(snapshot -> snapshot.shard == shard);
  }

  private void end(Predicate<Open> which) {
    open.forEach((id, snapshot) -> {
      if (which.test(snapshot) && open.remove(id, snapshot)) {
        snapshot.view.close();
      }
    });
  }
}
