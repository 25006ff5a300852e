package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Node;
import java.util.regex.Pattern;

/** Pure functions that decide which error a failed call reports (writes.md R7). */
final class FinalFailures {
  /** The start of the error of a prerequisite, such as opening a session, that timed out first. */
  private static final Pattern PREREQUISITE_TIMEOUT =
      Pattern.compile("^\\w+: not served within \\d+ ms(, after \\d+ attempts?)?: ");

  private FinalFailures() {}

  /** Returns whether retrying with the same request id could still reveal the outcome. */
  static boolean isResolvableByRetry(Failure failure) {
    return switch (failure) {
      case SESSION_EXPIRED, DUPLICATE_EXPIRED, STAMP_TOO_OLD, WRONG_CLUSTER -> false;
      default -> true;
    };
  }

  /** Returns whether another call has reached its deadline, and so has chosen its own cause. */
  static boolean isTimeoutOfPrerequisite(CapstanException cause) {
    return PREREQUISITE_TIMEOUT.matcher(String.valueOf(cause.getMessage())).find();
  }

  /** Returns the error for a call that reached its deadline because of {@code reason}. */
  static CapstanException deadlineExceeded(
      CapstanException reason, long deadlineMillis, int attempts) {
    return CapstanException.of(
        codeAtDeadline(reason.failure()),
        "not served within "
            + deadlineMillis
            + (attempts == 0
                ? " ms: "
                : " ms, after " + attempts + (attempts == 1 ? " attempt: " : " attempts: "))
            + PREREQUISITE_TIMEOUT.matcher(String.valueOf(reason.getMessage())).replaceFirst(""));
  }

  /** Returns the cause to report for a node that has not responded to an attempt. */
  static CapstanException noResponse(Node node, boolean sent) {
    return CapstanException.of(
        sent ? Failure.DEADLINE_EXCEEDED : Failure.UNAVAILABLE,
        node.getId() + " (" + node.getAddress() + ") did not respond in time");
  }

  /** Returns the error for a write that may have been applied. */
  static CapstanException unknown(CapstanException cause) {
    String remedy =
        switch (cause.failure()) {
          case KEYSPACE_UNKNOWN, KEYSPACE_GONE ->
              "a retry cannot tell once a keyspace was dropped or converted, so pass the request id to the client's outcome() or to kv outcome. ";
          case CLIENT_CLOSED -> "look up its request id with another client. ";
          default ->
              isResolvableByRetry(cause.failure())
                  ? "settle it, or look up its request id (docs/how-to/unknown-outcome.md). "
                  : "a retry can no longer tell (docs/how-to/unknown-outcome.md). ";
        };
    return CapstanException.of(
        Failure.OUTCOME_UNKNOWN, "the write may have been applied; " + remedy + cause.getMessage());
  }

  /** Maps the cause to a definite error code, for a timed-out call that had no effect. */
  private static Failure codeAtDeadline(Failure reason) {
    if (!reason.definite()) {
      return Failure.UNAVAILABLE;
    }
    return switch (reason) {
      case NOT_LEADER, NOT_A_REPLICA, EPOCH_STALE, CROSS_SHARD -> Failure.UNAVAILABLE;
      // The write was waiting for its clock to pass the stamps from before a conversion.
      case STAMP_TOO_OLD -> Failure.UNAVAILABLE;
      default -> reason;
    };
  }
}
