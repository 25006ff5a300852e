package io.capstan.client.contention;

import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * The keys on which a client has met contention, and so queues before it writes. Keys share a fixed
 * table by their hashes; a collision costs one needless request. Thread-safe.
 */
public final class HotKeys {
  private static final int SLOTS = 1021;

  private final AtomicIntegerArray slots = new AtomicIntegerArray(SLOTS);

  public boolean contains(Object key) {
    int hash = key.hashCode();
    return hash != 0 && slots.get(Math.floorMod(hash, SLOTS)) == hash;
  }

  public void add(Object key) {
    int hash = key.hashCode();
    slots.set(Math.floorMod(hash, SLOTS), hash);
  }

  public void remove(Object key) {
    int hash = key.hashCode();
    slots.compareAndSet(Math.floorMod(hash, SLOTS), hash, 0);
  }
}
