package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.StreamSupport;

/**
 * In-memory checksums of the expiring rows that an applier has written, which verify the expiry
 * index without reading the rows (state-machine.md R42).
 *
 * <p>Each keyspace's rows are grouped into buckets by their expiry. A bucket sums the hashes of the
 * index keys that its rows should have. If the stored index keys have the same sum, each of them
 * matches its row. Any other result only means that the rows must be read, so buckets may be
 * incomplete, or forgotten at any time. Confined to the apply thread.
 */
final class ExpiryChecksums {
  static final int BUCKET_MILLIS = 256;
  static final int BUCKETS_PER_BLOCK = 64;

  /** Limits the buckets to about 800 kB, which cover two hours of one keyspace's expiries. */
  static final int BLOCKS_MAX = 512;

  /** Limits the scan of a bucket, which delays an entry, and the memory for its result. */
  static final int VERIFIED_MAX = 1 << 16;

  private static final PageLimit PAGE = new PageLimit(2048, 1 << 20);

  private final ShardKeys keys;
  private final NavigableMap<BlockId, Block> blocks = new TreeMap<>();

  /** The mean size of its bucket's rows, by the hash of each verified index key. */
  private Map<Long, Integer> verified = new HashMap<>();

  private record BlockId(long number, int keyspace) implements Comparable<BlockId> {
    static BlockId of(int keyspace, long expiryMillis) {
      return new BlockId(expiryMillis / BUCKET_MILLIS / BUCKETS_PER_BLOCK, keyspace);
    }

    @Override
    public int compareTo(BlockId other) {
      return number != other.number
          ? Long.compare(number, other.number)
          : Integer.compare(keyspace, other.keyspace);
    }
  }

  /** Consecutive buckets, in arrays because objects would take twice the memory. */
  private static final class Block {
    final long[] hashes = new long[BUCKETS_PER_BLOCK];
    final long[] rows = new long[BUCKETS_PER_BLOCK];
    final long[] bytes = new long[BUCKETS_PER_BLOCK];

    void add(long expiryMillis, long hash, long moreRows, long moreBytes) {
      int slot = slot(expiryMillis);
      hashes[slot] += hash;
      rows[slot] += moreRows;
      bytes[slot] += moreBytes;
    }

    /** Returns a bucket and resets it. */
    Bucket take(long expiryMillis) {
      int slot = slot(expiryMillis);
      Bucket bucket = new Bucket(hashes[slot], rows[slot], bytes[slot]);
      add(expiryMillis, -bucket.hash, -bucket.rows, -bucket.bytes);
      return bucket;
    }

    private static int slot(long expiryMillis) {
      return Math.floorMod(expiryMillis / BUCKET_MILLIS, BUCKETS_PER_BLOCK);
    }
  }

  private record Bucket(long hash, long rows, long bytes) {}

  ExpiryChecksums(ShardKeys keys) {
    this.keys = keys;
  }

  /** Records that a row is being stored. {@code indexKey} is the key of its index entry. */
  void add(int keyspace, byte[] indexKey, StoredRow row) {
    blocks
        .computeIfAbsent(BlockId.of(keyspace, row.expiryMillis()), id -> new Block())
        .add(row.expiryMillis(), Token.of(indexKey), 1, row.bytes());
    if (blocks.size() > BLOCKS_MAX) {
      blocks.pollLastEntry();
    }
  }

  /** Records that a stored row is being deleted or replaced. */
  void remove(int keyspace, byte[] indexKey, StoredRow row) {
    long hash = Token.of(indexKey);
    if (verified.remove(hash) == null) { // A verified row has already left its bucket.
      Block block = blocks.get(BlockId.of(keyspace, row.expiryMillis()));
      if (block != null) {
        block.add(row.expiryMillis(), -hash, -1, -row.bytes());
      }
    } else if (verified.isEmpty()) {
      verified = new HashMap<>(); // A map never shrinks.
    }
  }

  /** Forgets a keyspace whose rows may change without calls to {@link #remove}. */
  void forget(int keyspace) {
    blocks.keySet().removeIf(id -> id.keyspace == keyspace);
    verified = new HashMap<>();
  }

  /** Frees the buckets that precede the shard's earliest expiry. */
  void forgetBefore(long expiryMillis) {
    blocks.headMap(BlockId.of(Integer.MIN_VALUE, expiryMillis)).clear();
  }

  /**
   * Returns a due index entry's row, with an estimated size, if it is known to have that expiry.
   * The store must contain all changes that this object has recorded.
   */
  Optional<StoredRow> verify(RowStore store, RowKey due) {
    long hash = Token.of(due.toBytes());
    if (!verified.containsKey(hash)) {
      verifyBucket(store, due);
    }
    return Optional.ofNullable(verified.get(hash))
        .map(bytes -> new StoredRow(ShardKeys.expiryMillisOf(due), bytes));
  }

  /** Resets the bucket whatever the result, so that a mismatch costs only one scan. */
  private void verifyBucket(RowStore store, RowKey first) {
    long expiryMillis = ShardKeys.expiryMillisOf(first);
    Block block = blocks.get(BlockId.of(first.keyspaceIncarnation(), expiryMillis));
    if (block == null) {
      return;
    }
    Bucket bucket = block.take(expiryMillis);
    if (bucket.rows <= 0 || bucket.rows > VERIFIED_MAX - verified.size()) {
      return;
    }
    long[] hashes = storedHashes(store, first, (int) bucket.rows);
    if (Arrays.stream(hashes).sum() == bucket.hash) {
      Integer meanBytes = (int) Math.max(0, bucket.bytes / bucket.rows);
      Arrays.stream(hashes).forEach(hash -> verified.put(hash, meanBytes));
    }
  }

  /** Returns the hashes of up to {@code max} index keys, from the given one to its bucket's end. */
  private long[] storedHashes(RowStore store, RowKey first, int max) {
    long endMillis = (ShardKeys.expiryMillisOf(first) / BUCKET_MILLIS + 1) * BUCKET_MILLIS;
    byte[] end = keys.expiry(first.keyspaceIncarnation(), endMillis, ByteString.EMPTY).toBytes();
    try (RowStore.View view = store.snapshot()) {
      Iterable<Entry> entries = view.entries(first.toBytes(), end, PAGE);
      return StreamSupport.stream(entries.spliterator(), false)
          .limit(max)
          .mapToLong(entry -> Token.of(entry.key()))
          .toArray();
    }
  }
}
