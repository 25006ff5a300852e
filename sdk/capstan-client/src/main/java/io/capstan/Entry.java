package io.capstan;

import java.time.Instant;
import java.util.Optional;

/**
 * One row.
 *
 * @param version of the row as it was read
 * @param expiresAt when the row is gone; empty: never
 */
public record Entry<K, V>(K key, V value, Version version, Optional<Instant> expiresAt) {}
