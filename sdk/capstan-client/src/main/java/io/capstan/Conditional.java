package io.capstan;

import java.util.Optional;

/**
 * What a conditional write found and did.
 *
 * @param applied whether the row was as expected, and so was written
 * @param version of the row as it is now; empty: there is none
 * @param present the value that the row has instead, when the write was not applied; empty: there
 *     is none, or it went away meanwhile
 */
public record Conditional<V>(boolean applied, Optional<Version> version, Optional<V> present) {}
