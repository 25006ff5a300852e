package io.capstan.server.core;

import io.capstan.error.Failure;
import io.capstan.log.v1.WriteOutcome;

/** The result of looking up a request in the deduplication table before applying it. */
public sealed interface DeduplicationResult {
  /** A new request, which must be applied and have its outcome recorded. */
  record Fresh() implements DeduplicationResult {}

  /** A retry of an applied request, which gets the recorded outcome and is not applied again. */
  record Duplicate(WriteOutcome outcome) implements DeduplicationResult {}

  /** A rejected request, which is neither applied nor recorded. */
  record Refused(Failure failure, String message) implements DeduplicationResult {}

  DeduplicationResult FRESH = new Fresh();
}
