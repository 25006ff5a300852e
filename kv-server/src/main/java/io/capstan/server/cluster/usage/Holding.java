package io.capstan.server.cluster.usage;

import com.google.protobuf.ByteString;
import io.capstan.ring.SliceRanges;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SliceRange;

/**
 * Consecutive slices of a keyspace, of which this node stores all rows in one range of keys.
 *
 * @param first the shard field of the first stored key: a STRONG shard, or an EVENTUAL slice
 * @param last the shard field of the last stored key
 * @param isMixed true if the range can also have rows of other slices, as during a split
 */
public record Holding(SliceRange slices, int first, int last, boolean isMixed) {
  static Holding ofEventual(SliceRange slices) {
    return new Holding(slices, slices.getFirst(), SliceRanges.end(slices) - 1, false);
  }

  KeyRange keys(Keyspace keyspace) {
    return new KeyRange(
        key(keyspace, first, ByteString.EMPTY).toBytes(),
        key(keyspace, last, ByteString.EMPTY).toPrefixEndBytes());
  }

  static RowKey key(Keyspace keyspace, int shard, ByteString rest) {
    return new RowKey(RowKey.Kind.ROW, keyspace.getIncarnation(), shard, rest);
  }
}
