package io.capstan.server.storage.cache;

import io.capstan.server.storage.RowStore;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cache of stored values and of absent keys. {@link CachedRowStore} keeps it coherent
 * with a store. The cache may retain the arrays that it is given, so they must not be modified.
 * Thread-safe.
 */
public interface RowCache {
  /**
   * Returns the key's value, or null if the key is absent. A miss calls {@code load}. Its result is
   * not cached if an {@link #update} of the key overlaps that call.
   */
  byte @Nullable [] get(byte[] key, Function<byte[], byte @Nullable []> load);

  /**
   * Looks up a key like {@link #get}, but returns {@link RowStore#UNCACHED} instead of loading it.
   */
  default byte @Nullable [] getCached(byte[] key) {
    return RowStore.UNCACHED;
  }

  /** Replaces the value of a key if the key is cached. A null value records that it is absent. */
  void update(byte[] key, byte @Nullable [] value);

  /** Discards at least the given keys, including those that are being loaded. */
  default void removeAll(List<byte[]> keys) {
    clear();
  }

  /** Discards all entries, including those that are being loaded. */
  void clear();
}
