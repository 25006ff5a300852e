package io.capstan.client;

import java.util.Optional;

/**
 * The result of a compare-and-set.
 *
 * @param applied whether the condition held and the row was changed
 * @param version the row's current version, or empty if the row does not exist
 * @param present the row that failed the condition, as of the comparison or later; empty if it was
 *     not requested or no longer exists
 */
public record CasOutcome(boolean applied, Optional<byte[]> version, Optional<Value> present) {
  public CasOutcome(boolean applied, Optional<byte[]> version) {
    this(applied, version, Optional.empty());
  }
}
