package io.capstan.server.storage.cache;

import io.capstan.server.storage.RowStore;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a cached row, which is a single array:
 *
 * <pre>
 *   key length (4 bytes)  value length or state (4)  referenced (1)  key  value  padding
 * </pre>
 *
 * <p>A value of similar size is overwritten in place, so that a put leaves no new object for the
 * garbage collector to copy. A read that overlaps a write returns garbage, but does not throw.
 */
final class CacheEntry {
  /** The size above which readers share a value's own array instead of copying it. */
  static final int INLINE_BYTES_MAX = 2048;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());
  private static final int STATE_AT = 4;
  private static final int REFERENCED_AT = 8;
  private static final int KEY_AT = 9;
  private static final int ALIGNMENT = 16;

  private static final int ABSENT = -1;
  private static final int SHARED = -2;
  private static final int LOADING = -3;

  private CacheEntry() {}

  /** Creates an entry that reserves a key while its value is loaded. */
  static byte[] placeholder(byte[] key) {
    byte[] entry = of(key, null);
    INT.set(entry, STATE_AT, LOADING);
    return entry;
  }

  static byte[] of(byte[] key, byte @Nullable [] value) {
    byte[] entry = new byte[size(key, value)];
    INT.set(entry, 0, key.length);
    System.arraycopy(key, 0, entry, KEY_AT, key.length);
    setValue(entry, key, value);
    return entry;
  }

  /** Returns the entry with a new value, or a replacement if it is unsuitable or a placeholder. */
  static byte[] withValue(byte[] entry, byte[] key, byte @Nullable [] value) {
    int size = size(key, value);
    if (size > entry.length || size < entry.length / 2 || state(entry) == LOADING) {
      byte[] replacement = of(key, value);
      replacement[REFERENCED_AT] = entry[REFERENCED_AT];
      return replacement;
    }
    setValue(entry, key, value);
    return entry;
  }

  private static int size(byte[] key, byte @Nullable [] value) {
    int inline = value == null || isShared(value) ? 0 : value.length;
    return (KEY_AT + key.length + inline + ALIGNMENT - 1) & -ALIGNMENT;
  }

  private static void setValue(byte[] entry, byte[] key, byte @Nullable [] value) {
    int state = value == null ? ABSENT : isShared(value) ? SHARED : value.length;
    INT.set(entry, STATE_AT, state);
    if (value != null && state > 0) {
      System.arraycopy(value, 0, entry, KEY_AT + key.length, state);
    }
  }

  static boolean isShared(byte @Nullable [] value) {
    return value != null && value.length > INLINE_BYTES_MAX;
  }

  static boolean holdsSharedValue(byte[] entry) {
    return state(entry) == SHARED;
  }

  private static int state(byte[] entry) {
    return (int) INT.get(entry, STATE_AT);
  }

  static boolean hasKey(byte[] entry, byte[] key) {
    return (int) INT.get(entry, 0) == key.length
        && KEY_AT + key.length <= entry.length
        && Arrays.equals(entry, KEY_AT, KEY_AT + key.length, key, 0, key.length);
  }

  /** Returns a copy of the inline value, null for an absent key, or {@link RowStore#UNCACHED}. */
  static byte @Nullable [] value(byte[] entry, byte[] key) {
    int state = state(entry);
    int from = KEY_AT + key.length;
    if (state >= 0 && state <= entry.length - from) {
      return Arrays.copyOfRange(entry, from, from + state);
    }
    return state == ABSENT ? null : RowStore.UNCACHED;
  }

  static void markReferenced(byte[] entry) {
    if (entry[REFERENCED_AT] == 0) { // keeps a popular row's cache line shared between CPUs
      entry[REFERENCED_AT] = 1;
    }
  }

  /** Returns true if the entry was read since the last call. */
  static boolean takeReferenced(byte[] entry) {
    boolean wasReferenced = entry[REFERENCED_AT] != 0;
    entry[REFERENCED_AT] = 0;
    return wasReferenced;
  }
}
