package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.history.Operation;

/**
 * An operation's step on one key.
 *
 * @param <T> the model's step type
 */
record Call<T>(Operation operation, T step) {
  int start() {
    return operation.start();
  }

  /**
   * Returns the completion index, or {@link Operation#NEVER} for an optional (indeterminate) call.
   */
  int finish() {
    return operation.finish();
  }

  boolean required() {
    return finish() != Operation.NEVER;
  }
}
