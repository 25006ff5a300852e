package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The cause to report if a call reaches its deadline. A replica's rejection in the current or
 * previous round takes precedence over less informative errors, such as an unreachable node.
 * Confined to its call.
 */
final class Reason {
  /** The end of a follower's rejection. A stalled leader also suggests no node to try instead. */
  private static final String NO_LEADER = "no leader is known";

  private @Nullable CapstanException lastCause;

  private int rejectedInRound = -2;

  /** The latest rejection by a node that is not the leader, if that node knew of none. */
  private @Nullable CapstanException leaderless;

  private int leaderlessInRound;

  /** Records a rejection, which takes precedence only if it is retried elsewhere or later. */
  void refused(CapstanException refusal, RetryRules.Next next, int round) {
    if (refusal.failure() == Failure.NOT_LEADER) {
      leaderless = refusal.error().getMessage().endsWith(NO_LEADER) ? refusal : null;
      leaderlessInRound = round;
    }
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
      lastCause = withMissingLeader(cause, round);
    }
  }

  /** Adds that a node recently knew of no leader, which an unreachable node would hide. */
  private CapstanException withMissingLeader(CapstanException cause, int round) {
    boolean isUnreachable = cause.failure() == Failure.UNAVAILABLE || !cause.failure().definite();
    if (leaderless == null
        || !isUnreachable
        || round > leaderlessInRound + 1
        || FinalFailures.isTimeoutOfPrerequisite(cause)) {
      return cause;
    }
    return CapstanException.of(
        cause.failure(), leaderless.error().getMessage() + "; " + cause.error().getMessage());
  }

  Optional<CapstanException> known() {
    return Optional.ofNullable(lastCause);
  }
}
