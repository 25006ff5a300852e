package io.capstan.server.eventual.quorum;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.ShardKeys;

/**
 * A user key qualified by its keyspace and slice.
 *
 * @param keyspaceIncarnation the incarnation of an EVENTUAL keyspace
 * @param slice the slice (token range) that contains the key's hash
 */
public record ReplicaKey(int keyspaceIncarnation, int slice, ByteString key) {
  /** Returns the storage key. */
  public byte[] toBytes() {
    return new ShardKeys(slice).row(keyspaceIncarnation, key).toBytes();
  }
}
