package io.capstan.client;

import io.capstan.error.Failure;

/** The outcome of a write, as determined by {@link CapstanClient#outcome}. */
public sealed interface WriteOutcome {
  /**
   * The write was executed.
   *
   * @param result the write's result; a conditional write changed nothing if its condition failed
   */
  record Done(WriteResult result) implements WriteOutcome {}

  /**
   * The write was not applied and never will be.
   *
   * @param failure FENCED if the write had not been applied by the time of the lookup, otherwise
   *     the reason it was rejected
   * @param reason a human-readable explanation
   */
  record Never(Failure failure, String reason) implements WriteOutcome {}

  /**
   * The outcome can no longer be determined.
   *
   * @param reason a human-readable explanation
   */
  record Unknown(String reason) implements WriteOutcome {}
}
