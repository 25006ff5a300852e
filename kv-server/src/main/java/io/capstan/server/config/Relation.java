package io.capstan.server.config;

import java.util.Optional;

/** A startup check that one setting is less than another. {@code reason} says why it must be. */
public record Relation<T extends Comparable<T>>(
    Setting<T> smaller, Setting<T> larger, String reason) {

  /** Returns an error message for the operator, or empty if the constraint holds. */
  Optional<String> violation(Values values) {
    if (values.get(smaller).compareTo(values.get(larger)) < 0) {
      return Optional.empty();
    }
    return Optional.of(
        "%s (%s) must be less than %s (%s): %s. Lower the first or raise the second."
            .formatted(
                smaller.key(), values.text(smaller), larger.key(), values.text(larger), reason));
  }
}
