package io.capstan.etcd.kv;

import io.capstan.etcd.store.GatewayHistory;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.v1.RowRevision;
import io.etcd.jetcd.api.KeyValue;

/**
 * The context in which the rows of one response are read.
 *
 * @param history the shard, at the consistency level of the request
 */
record Reads(Store store, GatewayHistory history, MemoryAccount account, RangeCounts counts) {
  /** Returns the memory that a row occupies in a response. */
  static long sizeOf(KeyValue row) {
    return row.getSerializedSize() + (long) MemoryAccount.ROW_BYTES;
  }

  /** Converts a row for the response, and charges its memory. */
  KeyValue keep(RowRevision row) {
    KeyValue kept = store.keys().toEtcd(row);
    account.charge(sizeOf(kept));
    return kept;
  }
}
