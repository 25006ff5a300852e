package io.capstan;

import com.google.protobuf.ByteString;

/** A row on which calls can share requests. Calls with different quorums cannot. */
record RowId(String keyspace, ByteString key, io.capstan.client.Quorum quorum) {
  RowId(Caller caller, byte[] key) {
    this(caller.keyspace().name(), ByteString.copyFrom(key), caller.keyspace().options().quorum());
  }
}
