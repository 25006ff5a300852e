package io.capstan.server.storage.cache;

import io.capstan.server.storage.RowStore;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A part of a {@link BoundedRowCache} with its own lock and budget. Thread-safe. Lookups take the
 * lock only if they overlap a change, and it is never held during a load.
 */
final class CacheSegment {
  private final long bytesMax;
  private final StampedLock lock = new StampedLock();
  private CacheTable table = new CacheTable();
  private volatile boolean isFull;

  CacheSegment(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Returns the key's value, null if it is absent, or {@link RowStore#UNCACHED}. */
  byte @Nullable [] get(int hash, byte[] key) {
    long stamp = lock.tryOptimisticRead();
    byte[] value = table.get(hash, key);
    if (lock.validate(stamp)) {
      return value;
    }
    stamp = lock.readLock();
    try {
      return table.get(hash, key);
    } finally {
      lock.unlockRead(stamp);
    }
  }

  /** Loads a value, and caches it unless a change has displaced the key's placeholder meanwhile. */
  byte @Nullable [] load(int hash, byte[] key, Function<byte[], byte @Nullable []> load) {
    byte[] placeholder = CacheEntry.placeholder(key);
    reserve(hash, key, placeholder);
    byte[] value = RowStore.UNCACHED;
    try {
      value = load.apply(key);
      return value;
    } finally {
      replace(hash, key, placeholder, value);
    }
  }

  private void reserve(int hash, byte[] key, byte[] placeholder) {
    long stamp = lock.writeLock();
    try {
      if (table.find(hash, key) < 0) {
        table = table.withRoom();
        table.add(hash, placeholder);
      }
    } finally {
      lock.unlockWrite(stamp);
    }
  }

  /** Replaces the value of a key if it is cached. {@link RowStore#UNCACHED} discards the key. */
  void update(int hash, byte[] key, byte @Nullable [] value) {
    replace(hash, key, null, value);
  }

  private void replace(int hash, byte[] key, byte @Nullable [] expected, byte @Nullable [] value) {
    long stamp = lock.writeLock();
    try {
      int slot = table.find(hash, key);
      if (slot >= 0 && (expected == null || table.holds(slot, expected))) {
        set(slot, key, value);
      }
    } finally {
      lock.unlockWrite(stamp);
    }
  }

  private void set(int slot, byte[] key, byte @Nullable [] value) {
    if (RowStore.isUncached(value) || CacheTable.heapBytes(value) > bytesMax) {
      table.remove(slot);
    } else {
      table.update(slot, key, value);
    }
    if (table.bytes() > bytesMax) {
      isFull = true;
      table.shrinkTo(bytesMax);
    }
  }

  /** Returns true if the budget has been exceeded since the segment was last empty. */
  boolean isFull() {
    return isFull;
  }

  void clear() {
    CacheTable empty = new CacheTable();
    long stamp = lock.writeLock();
    table = empty;
    isFull = false;
    lock.unlockWrite(stamp);
  }

  long bytes() {
    long stamp = lock.readLock();
    long bytes = table.bytes();
    lock.unlockRead(stamp);
    return bytes;
  }
}
