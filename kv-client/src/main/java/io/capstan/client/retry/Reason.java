package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import org.jspecify.annotations.Nullable;

/**
 * The cause to report if a call reaches its deadline. A replica's rejection in the current or
 * previous round takes precedence over less informative errors, such as an unreachable node.
 * Confined to its call.
 */
final class Reason {
  private @Nullable CapstanException known;

  private int saidInRound = -2;

  /** Records a rejection, which takes precedence only if it is retried elsewhere or later. */
  void refused(CapstanException refusal, RetryRules.Next next, int round) {
    if (next == RetryRules.Next.ELSEWHERE || next == RetryRules.Next.LATER) {
      said(refusal, round);
    } else {
      ended(refusal, round);
    }
  }

  /** Records a rejection that explains why the call cannot be served. */
  void said(CapstanException refusal, int round) {
    known = refusal;
    saidInRound = round;
  }

  /** Records a less informative failure, unless there is a recent rejection. */
  void ended(CapstanException cause, int round) {
    if (round > saidInRound + 1) {
      known = cause;
    }
  }

  CapstanException known() {
    return known == null
        ? CapstanException.of(
            Failure.UNAVAILABLE, "the deadline passed before any node was contacted")
        : known;
  }
}
