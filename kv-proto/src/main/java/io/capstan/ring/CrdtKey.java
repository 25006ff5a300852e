package io.capstan.ring;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The identity of a CRDT: the siblings, set, map or counter under a user key. The key of its state
 * row is:
 *
 * <pre>
 *   user's key  0x00 0x01  kind (1 byte)  0x00 0x00  id (8 bytes)
 * </pre>
 *
 * <p>The user's key is escaped as in a {@link PartKey}. The id is the lowest positive number that
 * puts the row in the slice of the user's key. The row sorts directly before the CRDT's parts.
 */
public record CrdtKey(ByteString key, PartKey.Kind kind) {
  private static final ByteString STATE = ByteString.copyFrom(new byte[2]);

  /** Parses the key of a state row. Returns empty for any other key. */
  public static Optional<CrdtKey> parse(ByteString row) {
    return containing(row)
        .filter(crdt -> row.startsWith(crdt.prefix().concat(STATE)) && row.equals(crdt.row()));
  }

  /** Returns the CRDT whose {@link #prefix} a row key or a scan bound starts with, if any. */
  public static Optional<CrdtKey> containing(ByteString row) {
    return PartKey.owner(row).filter(crdt -> crdt.kind != PartKey.Kind.FOLDED_REQUEST);
  }

  /** Returns the prefix of the keys of the state row and of all parts. */
  public ByteString prefix() {
    return PartKey.prefix(key, kind);
  }

  /** Returns the key of the state row. */
  public ByteString row() {
    ByteString prefix = prefix().concat(STATE);
    ByteBuffer id = ByteBuffer.allocate(Long.BYTES).putLong(0, PartKey.nextId(key, prefix, 0));
    return prefix.concat(ByteString.copyFrom(id));
  }

  public boolean isCounter() {
    return kind == PartKey.Kind.COUNT;
  }
}
