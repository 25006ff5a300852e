package io.capstan.server.eventual.merkle;

import org.jspecify.annotations.Nullable;

/**
 * A part of a {@link BoundedStampTable} with its own lock and budget: a set-associative cache in
 * one array, which gives the garbage collector nothing to trace. An entry has five words:
 *
 * <pre>
 *   id (64 bits)  hash (128)  stamp time (48)  rest of id (16)  expiry (48)  size (16)
 * </pre>
 *
 * <p>A bucket stores each word of its entries side by side, so a miss reads little memory.
 * Thread-safe.
 */
final class StampSegment {
  static final int ENTRY_BYTES = 5 * Long.BYTES;

  private static final int WAYS = 8;
  private static final int BUCKET_WORDS = WAYS * ENTRY_BYTES / Long.BYTES;

  // The offsets of an entry's other words from its first.
  private static final int HIGH = WAYS;
  private static final int LOW = 2 * WAYS;
  private static final int WRITTEN = 3 * WAYS;
  private static final int EXPIRY = 4 * WAYS;

  private static final int TIME_SHIFT = Character.SIZE;
  private static final long MILLIS_MAX = Long.MAX_VALUE >>> TIME_SHIFT;
  private static final int SIZE_UNIT_BYTES = 32;
  private static final long FREE = 0;
  private static final int NONE = -1;

  private final int bucketsMax;
  private long[] words = {};

  /** The identity of a key, which must be uniformly distributed. */
  record Id(long first, char rest) {
    Id {
      first = first == FREE ? 1 : first;
    }
  }

  StampSegment(long bytesMax) {
    long wordsMax = Math.min(bytesMax / Long.BYTES, 1 << 30);
    bucketsMax = (int) Math.max(1, wordsMax / BUCKET_WORDS);
  }

  synchronized @Nullable RowSummary get(Id id) {
    int slot = find(id);
    return slot == NONE
        ? null
        : new RowSummary(
            words[slot + WRITTEN] >>> TIME_SHIFT,
            words[slot + EXPIRY] >>> TIME_SHIFT,
            new SliceSum(1, words[slot + HIGH], words[slot + LOW]),
            (char) words[slot + EXPIRY] * SIZE_UNIT_BYTES);
  }

  synchronized void put(Id id, RowSummary row, boolean mayEvict) {
    if (row.expiryMillis() > MILLIS_MAX) {
      remove(id);
      return;
    }
    int slot = find(id);
    slot = slot == NONE ? claim(id.first(), mayEvict) : slot;
    if (slot != NONE) {
      int size = Math.min(Character.MAX_VALUE, row.valueBytes() / SIZE_UNIT_BYTES);
      words[slot] = id.first();
      words[slot + HIGH] = row.sum().high();
      words[slot + LOW] = row.sum().low();
      words[slot + WRITTEN] = (row.writtenMillis() << TIME_SHIFT) | id.rest();
      words[slot + EXPIRY] = (row.expiryMillis() << TIME_SHIFT) | size;
    }
  }

  synchronized void remove(Id id) {
    int slot = find(id);
    if (slot != NONE) {
      words[slot] = FREE;
    }
  }

  synchronized long bytes() {
    return (long) words.length * Long.BYTES;
  }

  private int buckets() {
    return words.length / BUCKET_WORDS;
  }

  private int bucketOf(long first) {
    return (int) (((first >>> Integer.SIZE) * buckets()) >>> Integer.SIZE) * BUCKET_WORDS;
  }

  private int find(Id id) {
    int bucket = bucketOf(id.first());
    for (int slot = bucket; slot < bucket + WAYS && slot < words.length; slot++) {
      if (words[slot] == id.first() && (char) words[slot + WRITTEN] == id.rest()) {
        return slot;
      }
    }
    return NONE;
  }

  /** Returns a free slot, or else that of the bucket's oldest row if it may be evicted. */
  private int claim(long first, boolean mayEvict) {
    int slot = freeSlot(first);
    while (slot == NONE && buckets() < bucketsMax) {
      grow();
      slot = freeSlot(first);
    }
    return slot == NONE && mayEvict ? oldestSlot(bucketOf(first)) : slot;
  }

  private int freeSlot(long first) {
    int bucket = bucketOf(first);
    for (int slot = bucket; slot < bucket + WAYS && slot < words.length; slot++) {
      if (words[slot] == FREE) {
        return slot;
      }
    }
    return NONE;
  }

  private int oldestSlot(int bucket) {
    int oldest = bucket;
    for (int slot = bucket + 1; slot < bucket + WAYS; slot++) {
      oldest = words[slot + WRITTEN] < words[oldest + WRITTEN] ? slot : oldest;
    }
    return oldest;
  }

  /** Doubles the buckets. The last step is smaller, and can drop a few entries. */
  private void grow() {
    long[] old = words;
    words = new long[Math.min(bucketsMax, Math.max(1, 2 * buckets())) * BUCKET_WORDS];
    for (int bucket = 0; bucket < old.length; bucket += BUCKET_WORDS) {
      for (int from = bucket; from < bucket + WAYS; from++) {
        int to = old[from] == FREE ? NONE : freeSlot(old[from]);
        for (int word = 0; to != NONE && word < BUCKET_WORDS; word += WAYS) {
          words[to + word] = old[from + word];
        }
      }
    }
  }
}
