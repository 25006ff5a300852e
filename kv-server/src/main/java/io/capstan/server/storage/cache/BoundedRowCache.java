package io.capstan.server.storage.cache;

import io.capstan.ring.Token;
import io.capstan.server.storage.RowStore;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A {@link RowCache} on the Java heap, bounded in bytes. Thread-safe. */
public final class BoundedRowCache implements RowCache {

  /**
   * A full cache admits one miss in this many. An admission costs an eviction and work for the
   * garbage collector, which is wasted on rows that are rarely read. A popular row is soon admitted
   * anyway. The number is prime, so that few access patterns share its period.
   */
  static final int MISSES_PER_ADMISSION = 17;

  /** The smallest budget of a segment, which holds a few of the largest rows. */
  private static final long SEGMENT_BYTES_MIN = 8 << 20;

  private final CacheSegment[] segments;
  private final LongAdder lookups = new LongAdder();
  private final AtomicLong misses = new AtomicLong();

  public BoundedRowCache(long bytesMax) {
    segments =
        new CacheSegment[(int) Long.highestOneBit(Math.max(1, bytesMax / SEGMENT_BYTES_MIN))];
    Arrays.setAll(segments, unused -> new CacheSegment(bytesMax / segments.length));
  }

  /** Returns a hash whose high half selects the segment, and whose low half is never 0. */
  private static long hash(byte[] key) {
    return Token.of(key) | 1;
  }

  private CacheSegment segment(long hash) {
    return segments[(int) (hash >>> Integer.SIZE) & (segments.length - 1)];
  }

  @Override
  public byte @Nullable [] get(byte[] key, Function<byte[], byte @Nullable []> load) {
    lookups.increment();
    long hash = hash(key);
    CacheSegment segment = segment(hash);
    byte[] value = segment.get((int) hash, key);
    if (!RowStore.isUncached(value)) {
      return value;
    }
    return misses.incrementAndGet() % MISSES_PER_ADMISSION != 0 && segment.isFull()
        ? load.apply(key)
        : segment.load((int) hash, key, load);
  }

  /** Counts only hits, because the caller follows a miss with {@link #get}. */
  @Override
  public byte @Nullable [] getCached(byte[] key) {
    long hash = hash(key);
    byte[] value = segment(hash).get((int) hash, key);
    if (!RowStore.isUncached(value)) {
      lookups.increment();
    }
    return value;
  }

  @Override
  public void update(byte[] key, byte @Nullable [] value) {
    long hash = hash(key);
    segment(hash).update((int) hash, key, value);
  }

  @Override
  public void removeAll(List<byte[]> keys) {
    keys.forEach(key -> update(key, RowStore.UNCACHED));
  }

  @Override
  public void clear() {
    Arrays.stream(segments).forEach(CacheSegment::clear);
  }

  /** Returns the number of lookups since the cache was created. */
  public long lookups() {
    return lookups.sum();
  }

  /** Returns the number of lookups that had to read the store. */
  public long misses() {
    return misses.get();
  }

  /** Returns the approximate heap usage of the entries. */
  public long bytes() {
    return Arrays.stream(segments).mapToLong(CacheSegment::bytes).sum();
  }
}
