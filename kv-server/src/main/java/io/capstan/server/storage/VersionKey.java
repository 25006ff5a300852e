package io.capstan.server.storage;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.version.Stamp;
import java.nio.ByteBuffer;

/**
 * The key of one version of a user row in an EVENTUAL keyspace. On disk it has kind {@link
 * Kind#VERSION} and shard 0, regardless of the row's slice, and the following suffix:
 *
 * <pre>
 *   user key (each 0 byte escaped as 0 1)   0 0   version fields (32 bytes)
 * </pre>
 *
 * <p>Keys therefore sort by user key, then by version.
 */
public record VersionKey(int keyspaceIncarnation, ByteString key, Stamp version) {
  private static final int END_BYTES = 2;

  /** Returns the prefix of all versions of all keys that start with {@code keyPrefix}. */
  public static RowKey prefix(int keyspaceIncarnation, ByteString keyPrefix) {
    return new RowKey(Kind.VERSION, keyspaceIncarnation, 0, escaped(keyPrefix));
  }

  /** Returns the prefix of all versions of one key. */
  public static RowKey allOf(int keyspaceIncarnation, ByteString key) {
    ByteString end = ByteString.copyFrom(new byte[END_BYTES]);
    return new RowKey(Kind.VERSION, keyspaceIncarnation, 0, escaped(key).concat(end));
  }

  /**
   * Parses a key produced by {@link #toRowKey}, ignoring any bytes appended to it.
   *
   * @throws IllegalArgumentException if the key is not a version key
   */
  public static VersionKey parse(RowKey key) {
    ByteString rest = key.rest();
    ByteString.Output userKey = ByteString.newOutput(rest.size());
    int at = 0;
    while (at + 1 < rest.size() && (rest.byteAt(at) != 0 || rest.byteAt(at + 1) != 0)) {
      userKey.write(rest.byteAt(at));
      at += rest.byteAt(at) == 0 ? 2 : 1;
    }
    int version = at + END_BYTES;
    if (key.kind() != Kind.VERSION || version + Stamp.BYTES > rest.size()) {
      throw new IllegalArgumentException("not the key of a version: " + key);
    }
    ByteBuffer fields = rest.substring(version).asReadOnlyByteBuffer();
    return new VersionKey(key.keyspaceIncarnation(), userKey.toByteString(), Stamp.read(fields));
  }

  public RowKey toRowKey() {
    ByteBuffer fields = ByteBuffer.allocate(Stamp.BYTES);
    version.write(fields);
    RowKey all = allOf(keyspaceIncarnation, key);
    return new RowKey(
        Kind.VERSION,
        keyspaceIncarnation,
        0,
        all.rest().concat(ByteString.copyFrom(fields.flip())));
  }

  private static ByteString escaped(ByteString key) {
    ByteString.Output escaped = ByteString.newOutput(key.size() + END_BYTES);
    for (int i = 0; i < key.size(); i++) {
      escaped.write(key.byteAt(i));
      if (key.byteAt(i) == 0) {
        escaped.write(1);
      }
    }
    return escaped.toByteString();
  }
}
