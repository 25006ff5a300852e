package io.capstan.ring;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The key of a row that holds one part of a user key's value, in a keyspace with siblings. The
 * encoding is:
 *
 * <pre>
 *   user's key  0x00 0x01  kind (1 byte)  name  0x00 0x01  id (8 bytes)
 * </pre>
 *
 * <p>A 0x00 byte within the key or the name is escaped by appending 0xFF. Rows therefore sort by
 * user key, and the parts of one key are adjacent.
 *
 * <p>Concurrent writes never have the same id. The id is chosen so that the part hashes to the same
 * slice as the user key, which puts all parts on that slice's replicas.
 *
 * @param key the user key
 * @param name the name of a field or element, or the request id of an addition; otherwise empty
 */
public record PartKey(ByteString key, Kind kind, ByteString name, long id) {
  private static final byte ESCAPED = (byte) 0xFF;
  private static final byte END = 1;

  /** The type of a part. */
  public enum Kind {
    /** One sibling value of a key. */
    VALUE('v'),
    /** One client's count, or the amount that one request added. */
    COUNT('c'),
    /** An element of a set. */
    ELEMENT('s'),
    /** The value of a field of a map. */
    FIELD('m'),
    /** The marker of a request id whose addition is being folded into a counter, or has been. */
    FOLDED_REQUEST('r');

    private final byte letter;

    Kind(char letter) {
      this.letter = (byte) letter;
    }
  }

  /** Returns the row key prefix of all parts of the given kind. */
  public static ByteString prefix(ByteString key, Kind kind) {
    return escaped(key).concat(ByteString.copyFrom(new byte[] {kind.letter}));
  }

  /** Returns the row key prefix of all parts with the given kind and name. */
  public static ByteString prefix(ByteString key, Kind kind, ByteString name) {
    return prefix(key, kind).concat(escaped(name));
  }

  private static ByteString escaped(ByteString text) {
    ByteBuffer escaped = ByteBuffer.allocate(2 * text.size() + 2);
    for (int i = 0; i < text.size(); i++) {
      escaped.put(text.byteAt(i));
      if (text.byteAt(i) == 0) {
        escaped.put(ESCAPED);
      }
    }
    return ByteString.copyFrom(escaped.put((byte) 0).put(END).flip());
  }

  /**
   * Creates the key of a new part in the same slice as the user key.
   *
   * @param random the starting point of the search for a suitable id; about 256 ids are tried on
   *     average
   */
  public static PartKey near(ByteString key, Kind kind, ByteString name, long random) {
    return new PartKey(key, kind, name, nextId(key, prefix(key, kind, name), random));
  }

  /** Returns the first id above {@code after} that puts a row key in the slice of {@code key}. */
  static long nextId(ByteString key, ByteString prefix, long after) {
    int slice = Token.sliceOf(key.toByteArray());
    byte[] row = prefix.concat(ByteString.copyFrom(new byte[Long.BYTES])).toByteArray();
    long id = after;
    do {
      id++;
      ByteBuffer.wrap(row).putLong(prefix.size(), id);
    } while (Token.sliceOf(row) != slice);
    return id;
  }

  /** Parses a row key. Returns empty if it is not the key of a part. */
  public static Optional<PartKey> parse(ByteString row) {
    int nameStart = end(row, 0) + 3;
    int nameEnd = nameStart < 3 ? -1 : end(row, nameStart);
    if (nameEnd < 0 || row.size() != nameEnd + 2 + Long.BYTES) {
      return Optional.empty();
    }
    ByteString name = text(row.substring(nameStart, nameEnd));
    long id = row.substring(nameEnd + 2).asReadOnlyByteBuffer().getLong();
    return owner(row).map(owner -> new PartKey(owner.key(), owner.kind(), name, id));
  }

  /** Returns the user key and kind with whose {@link #prefix} the bytes start, if any. */
  static Optional<CrdtKey> owner(ByteString row) {
    int keyEnd = end(row, 0);
    if (keyEnd >= 0 && keyEnd + 2 < row.size()) {
      for (Kind kind : Kind.values()) {
        if (kind.letter == row.byteAt(keyEnd + 2)) {
          return Optional.of(new CrdtKey(text(row.substring(0, keyEnd)), kind));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the bytes before the first terminator, or all bytes if there is none. */
  static ByteString escapedOwner(ByteString row) {
    int keyEnd = end(row, 0);
    return keyEnd < 0 ? row : row.substring(0, keyEnd);
  }

  /** Returns the offset of the terminator of the escaped text at {@code from}, or -1. */
  private static int end(ByteString row, int from) {
    int at = from;
    while (at + 1 < row.size()) {
      if (row.byteAt(at) != 0) {
        at++;
      } else if (row.byteAt(at + 1) == ESCAPED) {
        at += 2;
      } else {
        return row.byteAt(at + 1) == END ? at : -1;
      }
    }
    return -1;
  }

  private static ByteString text(ByteString escaped) {
    ByteBuffer text = ByteBuffer.allocate(escaped.size());
    for (int i = 0; i < escaped.size(); i++) {
      text.put(escaped.byteAt(i));
      if (escaped.byteAt(i) == 0) {
        i++;
      }
    }
    return ByteString.copyFrom(text.flip());
  }

  /** Returns the encoded row key. */
  public ByteString row() {
    ByteBuffer last = ByteBuffer.allocate(Long.BYTES).putLong(0, id);
    return prefix(key, kind, name).concat(ByteString.copyFrom(last));
  }
}
