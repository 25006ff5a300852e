package io.capstan.etcd.store;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import io.capstan.v1.RowRevision;
import io.etcd.jetcd.api.KeyValue;
import java.nio.ByteBuffer;

/**
 * The mapping between etcd's keys and ranges and those of the keyspace.
 *
 * @param prefix the prefix of every etcd key in the keyspace
 */
public record Keys(ByteString prefix) {
  private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);
  private static final int HUMONGOUS_BYTES = 500 << 10;
  private static final int CHUNK_BYTES = 32 << 10;

  public ByteString stored(ByteString key) {
    if (key.isEmpty()) {
      throw EtcdError.KEY_NOT_PROVIDED.exception();
    }
    return prefix.concat(key);
  }

  /**
   * Converts an etcd range. An empty end selects a single key, and the end {@code \0} means no
   * upper bound.
   */
  public KeyRange range(ByteString key, ByteString end) {
    if (end.isEmpty()) {
      return KeyRanges.one(stored(key));
    }
    return KeyRange.newBuilder()
        .setStart(stored(key))
        .setEnd(end.equals(NO_END) ? KeyRanges.prefixEnd(prefix) : stored(end))
        .build();
  }

  public KeyRange all() {
    return KeyRanges.prefix(prefix);
  }

  public ByteString toEtcd(ByteString stored) {
    return stored.substring(prefix.size());
  }

  /** Splits a large value, whose array G1 would round up to twice the size that is charged. */
  private static ByteString inChunks(ByteString value) {
    if (value.size() < HUMONGOUS_BYTES) {
      return value;
    }
    ByteString chunks = ByteString.EMPTY;
    for (ByteBuffer rest = value.asReadOnlyByteBuffer(); rest.hasRemaining(); ) {
      chunks = chunks.concat(ByteString.copyFrom(rest, Math.min(rest.remaining(), CHUNK_BYTES)));
    }
    return chunks;
  }

  public KeyValue toEtcd(RowRevision row) {
    return KeyValue.newBuilder()
        .setKey(toEtcd(row.getKey()))
        .setValue(inChunks(row.getValue()))
        .setCreateRevision(row.getCreated())
        .setModRevision(row.getModified())
        .setVersion(row.getWrites())
        .setLease(row.getLease())
        .build();
  }
}
