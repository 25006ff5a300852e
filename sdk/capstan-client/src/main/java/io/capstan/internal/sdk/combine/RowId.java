package io.capstan.internal.sdk.combine;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Quorum;

/** A row on which calls can share requests. Calls with different quorums cannot. */
public record RowId(String keyspace, ByteString key, Quorum quorum) {
  public RowId(AsyncKeyspace keyspace, byte[] key) {
    this(keyspace.name(), ByteString.copyFrom(key), keyspace.options().quorum());
  }
}
