package io.capstan.server.cluster.status;

import com.google.protobuf.ByteString;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.v1.Keyspace;
import java.util.List;
import java.util.stream.Stream;

/** The key ranges in which a row store keeps a keyspace. */
final class KeyspaceRanges {
  private KeyspaceRanges() {}

  /** Returns the ranges of the keyspace's rows and of all records that accompany them. */
  static List<KeyRange> of(int incarnation) {
    return Stream.concat(
            Stream.of(
                Kind.ROW,
                Kind.EXPIRY,
                Kind.HISTORY,
                Kind.IDEMPOTENCY,
                Kind.VERSION,
                Kind.FEED,
                Kind.INDEX),
            RowIndexes.KINDS.stream())
        .map(kind -> of(kind, incarnation))
        .toList();
  }

  static KeyRange of(Kind kind, int incarnation) {
    return new KeyRange(
        new RowKey(kind, incarnation, 0, ByteString.EMPTY).toBytes(),
        new RowKey(kind, incarnation, RowKey.SHARD_MAX, ByteString.EMPTY).toPrefixEndBytes());
  }

  static KeyRange feedInShard(Keyspace keyspace, int shard) {
    RowKey prefix = new RowKey(Kind.FEED, keyspace.getIncarnation(), shard, ByteString.EMPTY);
    return new KeyRange(prefix.toBytes(), prefix.toPrefixEndBytes());
  }

  /** Returns the ranges of the keyspace's rows and history in one shard. */
  static Stream<KeyRange> inShard(Keyspace keyspace, int shard) {
    return (keyspace.hasHistory() ? Stream.of(Kind.ROW, Kind.HISTORY) : Stream.of(Kind.ROW))
        .map(kind -> new RowKey(kind, keyspace.getIncarnation(), shard, ByteString.EMPTY))
        .map(prefix -> new KeyRange(prefix.toBytes(), prefix.toPrefixEndBytes()));
  }

  /** Returns a range that covers the whole store, including hints and dropped keyspaces. */
  static List<KeyRange> all() {
    return List.of(new KeyRange(new byte[] {0}, new byte[] {(byte) 0xFF}));
  }
}
