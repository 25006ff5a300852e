package io.capstan;

import io.capstan.v1.RowRevision;

/**
 * A row of a keyspace with history, as one of its writes has left it.
 *
 * @param created the revision of its first write since it was absent
 * @param modified the revision of this write
 * @param writes how many that makes, from 1 on
 * @param lease the id of the lease that it goes with; 0: none
 */
public record Revision<K, V>(K key, V value, long created, long modified, long writes, long lease) {
  static <K, V> Revision<K, V> of(RowRevision row, AsyncKeyspace<K, V> keyspace) {
    K key = keyspace.decodedKey(row.getKey().toByteArray());
    return new Revision<>(
        key,
        keyspace.value(key, row.getValue().toByteArray()),
        row.getCreated(),
        row.getModified(),
        row.getWrites(),
        row.getLease());
  }
}
