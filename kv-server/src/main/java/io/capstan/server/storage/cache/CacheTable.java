package io.capstan.server.storage.cache;

import io.capstan.server.storage.RowStore;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A set-associative hash table of {@link CacheEntry} arrays with CLOCK eviction. A key can occupy
 * only the slots of one set, so colliding keys evict each other instead of slowing lookups. Hashes
 * must not be 0, which marks a free slot.
 *
 * <p>Not thread-safe, but a {@link #get} that overlaps a change does no harm beyond its result.
 */
@SuppressWarnings("ReferenceEquality") // entries are compared by identity
final class CacheTable {
  /** The slots of a set, whose hashes fill a cache line. */
  private static final int WAYS = 16;

  private static final int SLOT_BYTES = 12;
  private static final int ARRAY_HEADER_BYTES = 16;

  /** The size from which G1 may give an array whole regions, of up to twice its size. */
  private static final int HUMONGOUS_BYTES = 512 << 10;

  private final int[] hashes;
  private final byte[] @Nullable [] entries;
  private final byte[] @Nullable [] sharedValues;
  private int count;
  private long bytes;
  private int hand;

  CacheTable() {
    this(WAYS);
  }

  private CacheTable(int slots) {
    hashes = new int[slots];
    entries = new byte[slots][];
    sharedValues = new byte[slots][];
    bytes = (long) SLOT_BYTES * (slots - WAYS);
  }

  /** Returns the heap usage beyond that of a new table. */
  long bytes() {
    return bytes;
  }

  /** Returns the key's value, null if it is absent, or {@link RowStore#UNCACHED}. */
  byte @Nullable [] get(int hash, byte[] key) {
    int slot = find(hash, key);
    byte[] entry = slot < 0 ? null : entries[slot];
    if (entry == null) {
      return RowStore.UNCACHED;
    }
    CacheEntry.markReferenced(entry);
    return CacheEntry.holdsSharedValue(entry) ? sharedValues[slot] : CacheEntry.value(entry, key);
  }

  /** Returns the key's slot, or -1. */
  int find(int hash, byte[] key) {
    int first = firstSlot(hash);
    for (int slot = first; slot < first + WAYS; slot++) {
      byte[] entry = hashes[slot] == hash ? entries[slot] : null;
      if (entry != null && CacheEntry.hasKey(entry, key)) {
        return slot;
      }
    }
    return -1;
  }

  private int firstSlot(int hash) {
    return hash & (hashes.length - WAYS);
  }

  boolean holds(int slot, byte[] entry) {
    return entries[slot] == entry;
  }

  /** Adds the entry of a new key, and evicts another if its set is full. */
  void add(int hash, byte[] entry) {
    int slot = freeSlot(hash);
    if (slot < 0) {
      slot = firstSlot(hash) + advanceHand() % WAYS;
      remove(slot);
    }
    fill(slot, hash, entry, null);
  }

  private int freeSlot(int hash) {
    int first = firstSlot(hash);
    for (int slot = first; slot < first + WAYS; slot++) {
      if (hashes[slot] == 0) {
        return slot;
      }
    }
    return -1;
  }

  void update(int slot, byte[] key, byte @Nullable [] value) {
    byte[] old = Objects.requireNonNull(entries[slot]);
    boolean wasShared = CacheEntry.holdsSharedValue(old);
    byte[] entry = CacheEntry.withValue(old, key, value);
    byte[] shared = CacheEntry.isShared(value) ? value : null;
    // Storing even an unchanged reference would make the next collection scan its card.
    if (entry != old || wasShared || shared != null) {
      int hash = hashes[slot];
      remove(slot);
      fill(slot, hash, entry, shared);
    }
  }

  private void fill(int slot, int hash, byte @Nullable [] entry, byte @Nullable [] shared) {
    hashes[slot] = hash;
    entries[slot] = entry;
    setShared(slot, shared);
    bytes += heapBytes(entry) + heapBytes(shared);
    count++;
  }

  void remove(int slot) {
    bytes -= heapBytes(entries[slot]) + heapBytes(sharedValues[slot]);
    count--;
    hashes[slot] = 0;
    entries[slot] = null;
    setShared(slot, null);
  }

  private void setShared(int slot, byte @Nullable [] shared) {
    if (sharedValues[slot] != shared) {
      sharedValues[slot] = shared;
    }
  }

  static long heapBytes(byte @Nullable [] array) {
    return array == null
        ? 0
        : ARRAY_HEADER_BYTES + (array.length < HUMONGOUS_BYTES ? 1L : 2L) * array.length;
  }

  /** Evicts entries that were not read since the hand last passed them, until the rest fits. */
  void shrinkTo(long bytesMax) {
    for (int steps = 0; bytes > bytesMax && count > 0; steps++) {
      int slot = advanceHand();
      byte[] entry = entries[slot];
      if (entry != null && (steps >= hashes.length || !CacheEntry.takeReferenced(entry))) {
        remove(slot);
      }
    }
  }

  /** Steps to the next set, so that all sets stay equally full. An odd step visits every slot. */
  private int advanceHand() {
    hand = (hand + WAYS + 1) & (hashes.length - 1);
    return hand;
  }

  /** Returns this table, or a copy of twice the size if sets would begin to overflow. */
  CacheTable withRoom() {
    if (count < hashes.length / 2) {
      return this;
    }
    CacheTable larger = new CacheTable(2 * hashes.length);
    for (int slot = 0; slot < hashes.length; slot++) {
      if (hashes[slot] != 0) {
        larger.fill(larger.freeSlot(hashes[slot]), hashes[slot], entries[slot], sharedValues[slot]);
      }
    }
    return larger;
  }
}
