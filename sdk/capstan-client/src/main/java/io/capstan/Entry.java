package io.capstan;

import java.time.Instant;
import java.util.Optional;

/**
 * A row: a key with its value, version and expiration time.
 *
 * @param version the row's version when it was read
 * @param expiresAt when the row expires, or empty if it has no TTL
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public record Entry<K, V>(K key, V value, Version version, Optional<Instant> expiresAt) {}
