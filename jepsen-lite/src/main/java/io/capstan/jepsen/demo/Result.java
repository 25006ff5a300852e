package io.capstan.jepsen.demo;

import io.capstan.client.Receipt;
import io.capstan.error.Failure;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The result of a request, as seen by the client. */
sealed interface Result {
  /** The outcome of a request. An UNKNOWN write may have taken effect or may still do so. */
  enum Verdict {
    OK,
    REFUSED,
    UNKNOWN;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A successful response.
   *
   * @param value the value read; empty if the row does not exist or the request was a put
   */
  record Served(Optional<String> value, Receipt receipt) implements Result {}

  /** A failure that remained after all of the client's retries. */
  record Failed(Failure failure, String message) implements Result {
    private static final Pattern TIMED_OUT =
        Pattern.compile("not served within \\d+ ms(?:, after (\\d+ attempts?))?");
    private static final Set<Failure> PARTITION_FAILURES =
        Set.of(
            Failure.UNAVAILABLE,
            Failure.NOT_LEADER,
            Failure.NOT_CAUGHT_UP,
            Failure.BOUND_NOT_MET,
            Failure.OUTCOME_UNKNOWN,
            Failure.DEADLINE_EXCEEDED);

    /** Returns the code, with the number of attempts or else the message's first sentence. */
    String summary() {
      Matcher timedOut = TIMED_OUT.matcher(message);
      return timedOut.find()
          ? failure + " after " + Objects.requireNonNullElse(timedOut.group(1), "0 attempts")
          : failure + ", " + message.lines().findFirst().orElse("").replaceFirst("\\. .*", "");
    }

    /** Returns true if this failure is expected from a node that cannot reach enough peers. */
    boolean isCausedByPartition() {
      return PARTITION_FAILURES.contains(failure);
    }
  }

  default Verdict verdict(boolean put) {
    return this instanceof Failed failed
        ? put && !failed.failure().definite() ? Verdict.UNKNOWN : Verdict.REFUSED
        : Verdict.OK;
  }
}
