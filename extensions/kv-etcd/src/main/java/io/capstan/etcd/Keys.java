package io.capstan.etcd;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import io.capstan.v1.RowRevision;
import io.etcd.jetcd.api.KeyValue;

/**
 * Translates etcd's keys and ranges.
 *
 * @param prefix what stands before each of them in the keyspace
 */
record Keys(ByteString prefix) {
  private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

  ByteString stored(ByteString key) {
    if (key.isEmpty()) {
      throw EtcdError.KEY_NOT_PROVIDED.exception();
    }
    return prefix.concat(key);
  }

  /** Without an end it is one key, and the end {@code \0} is none. */
  KeyRange range(ByteString key, ByteString end) {
    if (end.isEmpty()) {
      return KeyRanges.one(stored(key));
    }
    return KeyRange.newBuilder()
        .setStart(stored(key))
        .setEnd(end.equals(NO_END) ? KeyRanges.prefixEnd(prefix) : stored(end))
        .build();
  }

  KeyRange all() {
    return KeyRanges.prefix(prefix);
  }

  ByteString told(ByteString stored) {
    return stored.substring(prefix.size());
  }

  KeyValue told(RowRevision row) {
    return KeyValue.newBuilder()
        .setKey(told(row.getKey()))
        .setValue(row.getValue())
        .setCreateRevision(row.getCreated())
        .setModRevision(row.getModified())
        .setVersion(row.getWrites())
        .setLease(row.getLease())
        .build();
  }
}
