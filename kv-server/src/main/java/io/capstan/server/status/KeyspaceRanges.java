package io.capstan.server.status;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.KeyRange;
import java.util.List;
import java.util.stream.Stream;

/** The key ranges in which a row store keeps a keyspace. */
final class KeyspaceRanges {
  private KeyspaceRanges() {}

  /** Returns the ranges of the keyspace's rows and of all records that accompany them. */
  static List<KeyRange> of(int incarnation) {
    return Stream.of(Kind.ROW, Kind.EXPIRY, Kind.HISTORY, Kind.IDEMPOTENCY, Kind.VERSION)
        .map(
            kind ->
                new KeyRange(
                    new RowKey(kind, incarnation, 0, ByteString.EMPTY).toBytes(),
                    new RowKey(kind, incarnation, RowKey.SHARD_MAX, ByteString.EMPTY)
                        .toPrefixEndBytes()))
        .toList();
  }

  /** Returns a range that covers the whole store, including hints and dropped keyspaces. */
  static List<KeyRange> all() {
    return List.of(new KeyRange(new byte[] {0}, new byte[] {(byte) 0xFF}));
  }
}
