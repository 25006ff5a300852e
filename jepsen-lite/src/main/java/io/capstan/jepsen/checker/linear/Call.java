package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.history.Operation;

/**
 * An operation paired with its effect on one key, expressed as a step of the model. A linearization
 * must include every acknowledged ("required") call, and may omit indeterminate ("optional") ones.
 */
record Call<T>(Operation operation, T step) {
  int start() {
    return operation.start();
  }

  /** Returns the event index of the completion, or {@link Operation#NEVER} if optional. */
  int finish() {
    return operation.finish();
  }

  boolean required() {
    return finish() != Operation.NEVER;
  }
}
