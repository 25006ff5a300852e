package io.capstan;

import java.util.Optional;

/**
 * One row that was written or deleted.
 *
 * @param value empty: the row was deleted
 * @param revision of its shard, which the changes of one transaction share; 0 in an EVENTUAL
 *     keyspace
 * @param version in an EVENTUAL keyspace, where an earlier change of a key can come after a later
 *     one
 */
public record Change<K, V>(K key, Optional<V> value, long revision, Optional<Version> version) {}
