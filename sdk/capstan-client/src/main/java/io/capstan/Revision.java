package io.capstan;

import io.capstan.v1.RowRevision;

/**
 * The state of a row after one write, in a keyspace with history.
 *
 * @param created the revision that most recently created the row
 * @param modified the revision of this write
 * @param writes the number of writes since the row was created, starting at 1
 * @param lease the id of the lease that the row is attached to, or 0 if none
 * @param <K> the type of keys
 * @param <V> the type of values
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
