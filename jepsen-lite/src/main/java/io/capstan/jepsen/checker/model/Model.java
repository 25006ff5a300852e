package io.capstan.jepsen.checker.model;

import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an object. Implementations are immutable and have no side
 * effects.
 *
 * @param <S> the state type, compared with {@code equals}
 * @param <T> the step type, compared with {@code equals}
 */
public interface Model<S, T> {
  S initial();

  /**
   * Applies one step.
   *
   * @return the next state, or null if the step's observed result is impossible in this state
   */
  @Nullable S step(S state, T step);

  /** Returns true if the step is read-only: it never changes a state in which it is allowed. */
  boolean observes(T step);

  /** Returns the estimated size of a large state in 8-byte words, or 0 if states are small. */
  default long words(S state) {
    return 0;
  }
}
