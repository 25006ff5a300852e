package io.capstan;

import java.util.Optional;

/**
 * The result of a conditional write.
 *
 * @param applied whether the condition held and the write was applied
 * @param version the row's current version, or empty if the row does not exist
 * @param present the row's actual value if the write was not applied; empty if the row does not
 *     exist or has since been removed
 * @param <V> the type of values
 */
public record Conditional<V>(boolean applied, Optional<Version> version, Optional<V> present) {}
