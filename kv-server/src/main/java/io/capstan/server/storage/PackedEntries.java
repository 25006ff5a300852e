package io.capstan.server.storage;

import java.nio.ByteBuffer;

/**
 * A cursor over entries in one buffer, which lets bulk transfers allocate nothing per entry. An
 * entry is the lengths of its key and value (4 bytes each, big-endian), the key and the value. Not
 * thread-safe.
 */
public final class PackedEntries {
  public static final int HEADER_BYTES = 2 * Integer.BYTES;

  private final ByteBuffer unread;
  private final ByteBuffer key;
  private final ByteBuffer value;

  public PackedEntries(ByteBuffer packed) {
    this.unread = packed.duplicate();
    this.key = packed.duplicate();
    this.value = packed.duplicate();
  }

  public boolean hasNext() {
    return unread.hasRemaining();
  }

  /** Moves to the next entry, or throws an unchecked exception if the buffer is malformed. */
  public void advance() {
    int keyBytes = unread.getInt();
    int valueBytes = unread.getInt();
    select(key, keyBytes);
    select(value, valueBytes);
  }

  private void select(ByteBuffer view, int length) {
    int start = unread.position();
    unread.position(start + length);
    view.limit(start + length).position(start);
  }

  /** Returns a view of the current key, which is valid until {@link #advance}. */
  public ByteBuffer key() {
    return key;
  }

  /** Returns a view of the current value, which is valid until {@link #advance}. */
  public ByteBuffer value() {
    return value;
  }

  /** Moves to the next entry and returns a copy of it. */
  public RowStore.Entry next() {
    advance();
    var entry = new RowStore.Entry(new byte[key.remaining()], new byte[value.remaining()]);
    key.get(entry.key());
    value.get(entry.value());
    return entry;
  }
}
