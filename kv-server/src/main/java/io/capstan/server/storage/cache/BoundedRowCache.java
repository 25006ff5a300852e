package io.capstan.server.storage.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A {@link RowCache} on the Java heap, bounded in bytes. Thread-safe. */
public final class BoundedRowCache implements RowCache {
  /** The approximate heap usage of an entry, beyond the bytes of its key and value. */
  static final int ENTRY_OVERHEAD_BYTES = 160;

  /**
   * A full cache admits one miss in this many. An admission costs an eviction and work for the
   * garbage collector, which is wasted on rows that are rarely read. A popular row is soon admitted
   * anyway. The number is prime, so that few access patterns share its period.
   */
  static final int MISSES_PER_ADMISSION = 17;

  /** The size from which G1 may give an array whole regions, of up to twice its size. */
  private static final int HUMONGOUS_BYTES = 512 << 10;

  /** The marker of an absent key, which is distinguished from an empty value by identity. */
  private static final byte[] ABSENT = {};

  private final long bytesMax;
  private final LongAdder lookups = new LongAdder();
  private final AtomicLong misses = new AtomicLong();
  private volatile Cache<Key, byte[]> entries;

  // Whether an entry has been evicted since the cache was last empty.
  private volatile boolean full;

  public BoundedRowCache(long bytesMax) {
    this.bytesMax = bytesMax;
    this.entries = empty();
  }

  private Cache<Key, byte[]> empty() {
    return Caffeine.newBuilder()
        .executor(Runnable::run) // evicting costs less than waking another thread
        .maximumWeight(bytesMax)
        .<Key, byte[]>weigher(
            (key, value) -> ENTRY_OVERHEAD_BYTES + key.bytes.length + heapBytes(value))
        .evictionListener((key, value, cause) -> full = true)
        .build();
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // ABSENT is a marker
  public byte @Nullable [] get(byte[] key, Function<byte[], byte @Nullable []> load) {
    lookups.increment();
    Key cacheKey = new Key(key);
    byte[] value = entries.getIfPresent(cacheKey);
    if (value == null) {
      if (misses.incrementAndGet() % MISSES_PER_ADMISSION != 0 && full) {
        return load.apply(key);
      }
      value = entries.get(cacheKey, missing -> orAbsent(load.apply(key)));
    }
    return value == ABSENT ? null : value;
  }

  @Override
  public void update(byte[] key, byte @Nullable [] value) {
    // Not computeIfPresent, which would overlook a load that is in progress.
    entries.asMap().compute(new Key(key), (same, old) -> old == null ? null : orAbsent(value));
  }

  @Override
  public void removeAll(List<byte[]> keys) {
    keys.forEach(key -> entries.asMap().compute(new Key(key), (same, old) -> null));
  }

  private static int heapBytes(byte[] value) {
    return value.length < HUMONGOUS_BYTES ? value.length : 2 * value.length;
  }

  private static byte[] orAbsent(byte @Nullable [] value) {
    return value == null ? ABSENT : value;
  }

  @Override
  public void clear() {
    entries = empty(); // invalidateAll would keep the results of loads that are in progress
    full = false;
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
    return entries.policy().eviction().orElseThrow().weightedSize().orElse(0);
  }

  /** A key. It is comparable, so that lookups stay fast if many keys have the same hash code. */
  private static final class Key implements Comparable<Key> {
    final byte[] bytes;
    private final int hash;

    Key(byte[] bytes) {
      this.bytes = bytes;
      this.hash = Arrays.hashCode(bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key that && hash == that.hash && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
      return hash;
    }

    @Override
    public int compareTo(Key other) {
      return Arrays.compare(bytes, other.bytes);
    }
  }
}
