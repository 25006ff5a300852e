package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import org.junit.jupiter.api.Test;

final class ReasonTest {
  private final CapstanException tooFew = CapstanException.of(Failure.UNAVAILABLE, "1 of 2");
  private final CapstanException behind = CapstanException.of(Failure.NOT_CAUGHT_UP, "behind");
  private final CapstanException broken = CapstanException.of(Failure.OUTCOME_UNKNOWN, "broken");
  private final CapstanException leaderless =
      CapstanException.of(Failure.NOT_LEADER, "no leader is known");
  private final Reason reason = new Reason();

  @Test
  void theLatestReplicaErrorOutranksLaterTransportFailures() {
    reason.ended(broken, 0);
    assertEquals(broken, reason.known().orElseThrow());
    reason.explained(behind, 0);
    reason.explained(tooFew, 0);
    reason.ended(broken, 0);
    reason.ended(broken, 1);
    assertEquals(tooFew, reason.known().orElseThrow());
  }

  @Test
  void anUnreachableNodeDoesNotHideThatTheOthersHaveNoLeader() {
    reason.refused(leaderless, RetryRules.Next.HINTED, 0);
    reason.ended(broken, 0);
    CapstanException cause = reason.known().orElseThrow();
    assertEquals(broken.failure(), cause.failure());
    assertEquals("no leader is known; broken", cause.error().getMessage());
  }

  @Test
  void aStalledLeaderIsNotAMissingLeader() {
    reason.refused(CapstanException.of(Failure.NOT_LEADER, "stalled"), RetryRules.Next.HINTED, 0);
    reason.ended(broken, 0);
    assertEquals(broken, reason.known().orElseThrow());
  }

  @Test
  void aPrerequisiteThatTimedOutKeepsItsOwnCause() {
    CapstanException opening = FinalFailures.deadlineExceeded(leaderless, 100, 3);
    reason.refused(leaderless, RetryRules.Next.HINTED, 0);
    reason.ended(opening, 0);
    assertEquals(opening, reason.known().orElseThrow());
  }

  @Test
  void aMissingLeaderIsNotReportedOnceItIsOutdated() {
    reason.refused(leaderless, RetryRules.Next.HINTED, 0);
    reason.ended(broken, 2);
    assertEquals(broken, reason.known().orElseThrow());
    reason.refused(leaderless, RetryRules.Next.HINTED, 2);
    assertEquals(leaderless, reason.known().orElseThrow());
    reason.refused(
        CapstanException.of(Failure.NOT_LEADER, "the leader is n2"), RetryRules.Next.HINTED, 2);
    reason.ended(broken, 2);
    assertEquals(broken, reason.known().orElseThrow());
  }

  @Test
  void aCallWithoutAnyFailureHasNoCause() {
    assertTrue(reason.known().isEmpty());
  }

  @Test
  void aReplicaErrorFromBeforeTheLastRoundIsDiscarded() {
    reason.explained(behind, 3);
    reason.ended(broken, 5);
    assertEquals(broken, reason.known().orElseThrow());
  }
}
