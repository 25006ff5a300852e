package io.capstan;

import java.util.Optional;

/**
 * A write or deletion of one row, as delivered by a {@link Watch}.
 *
 * @param value the new value, or empty if the row was deleted
 * @param revision the shard revision, shared by all changes of one transaction; 0 in a keyspace
 *     without history
 * @param version the version of the change in an EVENTUAL keyspace, where changes to a key can
 *     arrive out of order, and in a change feed, except for an expiry
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public record Change<K, V>(K key, Optional<V> value, long revision, Optional<Version> version) {}
