package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The cause to report if a call reaches its deadline. A replica's rejection in the current or
 * previous round takes precedence over less informative errors, such as an unreachable node.
 * Confined to its call.
 */
final class Reason {
  private @Nullable CapstanException lastCause;

  private int rejectedInRound = -2;

  /** Records a rejection, which takes precedence only if it is retried elsewhere or later. */
  void refused(CapstanException refusal, RetryRules.Next next, int round) {
    if (next == RetryRules.Next.ELSEWHERE || next == RetryRules.Next.LATER) {
      explained(refusal, round);
    } else {
      ended(refusal, round);
    }
  }

  /** Records a rejection that explains why the call cannot be served. */
  void explained(CapstanException refusal, int round) {
    lastCause = refusal;
    rejectedInRound = round;
  }

  /** Records a less informative failure, unless there is a recent rejection. */
  void ended(CapstanException cause, int round) {
    if (round > rejectedInRound + 1) {
      lastCause = cause;
    }
  }

  Optional<CapstanException> known() {
    return Optional.ofNullable(lastCause);
  }
}
