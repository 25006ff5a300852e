package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import org.junit.jupiter.api.Test;

final class FinalFailuresTest {
  @Test
  void aDeadlineWhileTheClockPassesAConversionsStampsIsRetryable() {
    CapstanException refusal =
        CapstanException.of(Failure.STAMP_TOO_OLD, "older than the conversion");

    assertEquals(Failure.UNAVAILABLE, FinalFailures.deadlineExceeded(refusal, 100, 2).failure());
  }

  @Test
  void theTimeoutOfAPrerequisiteIsNotNestedInTheCallsOwn() {
    CapstanException refused = CapstanException.of(Failure.UNAVAILABLE, "refused");
    CapstanException session = FinalFailures.deadlineExceeded(refused, 3000, 24);
    assertEquals(
        "UNAVAILABLE: not served within 3000 ms, after 24 attempts: UNAVAILABLE: refused",
        session.getMessage());
    assertEquals(
        "UNAVAILABLE: not served within 5000 ms: UNAVAILABLE: refused",
        FinalFailures.deadlineExceeded(session, 5000, 0).getMessage());
  }

  @Test
  void oneAttemptIsSingularAndIsNotNestedEither() {
    CapstanException refused = CapstanException.of(Failure.UNAVAILABLE, "refused");
    CapstanException session = FinalFailures.deadlineExceeded(refused, 3000, 1);
    assertEquals(
        "UNAVAILABLE: not served within 5000 ms, after 1 attempt: UNAVAILABLE: refused",
        FinalFailures.deadlineExceeded(session, 5000, 1).getMessage());
  }

  @Test
  void anUnknownOutcomeSuggestsSettlingOnlyIfThatCanHelpAndNeverARead() {
    for (Failure cause : new Failure[] {Failure.DEADLINE_EXCEEDED, Failure.SESSION_EXPIRED}) {
      String message = FinalFailures.unknown(CapstanException.of(cause, "")).toString();
      assertFalse(message.contains("read the row"), message);
      assertEquals(cause == Failure.DEADLINE_EXCEEDED, message.contains("settle it"), message);
    }
  }
}
