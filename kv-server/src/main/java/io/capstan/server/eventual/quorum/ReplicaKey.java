package io.capstan.server.eventual.quorum;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.server.storage.ShardKeys;

/**
 * A user key qualified by its keyspace and slice.
 *
 * @param keyspaceIncarnation the incarnation of an EVENTUAL keyspace
 * @param slice the slice (token range) that holds the key
 */
public record ReplicaKey(int keyspaceIncarnation, int slice, ByteString key) {
  /** Places a key in its slice. */
  public static ReplicaKey of(int keyspaceIncarnation, ByteString key) {
    return new ReplicaKey(keyspaceIncarnation, KeySlices.of(keyspaceIncarnation, key), key);
  }

  /** Returns the storage key. */
  public byte[] toBytes() {
    return new ShardKeys(slice).row(keyspaceIncarnation, key).toBytes();
  }
}
