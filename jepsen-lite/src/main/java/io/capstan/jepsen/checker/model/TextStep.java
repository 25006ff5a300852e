package io.capstan.jepsen.checker.model;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A step on a string value, where null means absent. */
public sealed interface TextStep {
  /** A read that returned this value. */
  record Read(@Nullable String value) implements TextStep {}

  record Write(@Nullable String value) implements TextStep {}

  record CompareAndSet(@Nullable String from, @Nullable String to, Outcome outcome)
      implements TextStep {}

  /** An append, which treats an absent value as the empty string. */
  record Append(String value) implements TextStep {}

  /** Several steps applied atomically. */
  record All(List<TextStep> steps) implements TextStep {
    public All {
      steps = List.copyOf(steps);
    }
  }

  /** The observed outcome of a compare-and-set. */
  enum Outcome {
    SWAPPED,
    MISSED,
    UNKNOWN
  }

  /** Returns the component steps of an {@link All}, or otherwise this step alone. */
  default Stream<TextStep> flatten() {
    return this instanceof All all ? all.steps().stream() : Stream.of(this);
  }
}
