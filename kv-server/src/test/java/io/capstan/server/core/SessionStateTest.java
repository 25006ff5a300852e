package io.capstan.server.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.WriteOutcome;
import org.junit.jupiter.api.Test;

class SessionStateTest {
  private final SessionState state = SessionState.opened("", 1_000);

  @Test
  void aRequestIsFreshOnceAndADuplicateEverAfter() {
    assertEquals(DeduplicationResult.FRESH, state.admit(1, 1));
    state.remember(1, outcome(11));

    assertEquals(new DeduplicationResult.Duplicate(outcome(11)), state.admit(1, 1));
    assertEquals(DeduplicationResult.FRESH, state.admit(2, 1));
  }

  @Test
  void requestsMayComeInAnyOrder() {
    run(5, 1);
    run(2, 1);

    assertEquals(new DeduplicationResult.Duplicate(outcome(5)), state.admit(5, 1));
    assertEquals(DeduplicationResult.FRESH, state.admit(3, 1));
  }

  @Test
  void sequencesBelowTheFirstIncompleteAreDiscardedAndRefused() {
    run(1, 1);
    run(2, 1);
    run(3, 3);

    assertRefused(Failure.DUPLICATE_EXPIRED, state.admit(2, 3));
    assertEquals(1, state.toRecord().getRememberedCount());
  }

  @Test
  void theFirstIncompleteNeverGoesBack() {
    run(3, 3);

    assertRefused(Failure.DUPLICATE_EXPIRED, state.admit(2, 1));
    assertEquals(3, state.toRecord().getFirstIncomplete());
  }

  @Test
  void aRequestBelowItsOwnFirstIncompleteIsRefused() {
    assertRefused(Failure.DUPLICATE_EXPIRED, state.admit(4, 5));
  }

  @Test
  void sequencesStartAtOne() {
    assertRefused(Failure.DUPLICATE_EXPIRED, state.admit(0, 0));
    assertRefused(Failure.DUPLICATE_EXPIRED, state.admit(-1, -1));
  }

  @Test
  void theWindowEndsExactlyItsLengthFromTheFirstIncomplete() {
    assertEquals(DeduplicationResult.FRESH, state.admit(10 + Limits.SESSION_WINDOW - 1, 10));
    assertRefused(Failure.SEQUENCE_TOO_FAR, state.admit(10 + Limits.SESSION_WINDOW, 10));
    assertRefused(Failure.SEQUENCE_TOO_FAR, state.admit(Long.MAX_VALUE, 10));
  }

  @Test
  void theHighestSequencesDoNotWrapAround() {
    assertEquals(DeduplicationResult.FRESH, state.admit(Long.MAX_VALUE, Long.MAX_VALUE));
  }

  @Test
  void aSessionNeverHoldsMoreThanTheWindow() {
    for (long sequence = 1; sequence <= 5 * Limits.SESSION_WINDOW; sequence++) {
      run(sequence, Math.max(1, sequence - Limits.SESSION_WINDOW + 1));
    }

    assertEquals(Limits.SESSION_WINDOW, state.toRecord().getRememberedCount());
  }

  @Test
  void theStateRoundTripsThroughItsRecord() {
    run(2, 2);
    run(5, 2);
    state.touch(7_000);

    SessionState back = SessionState.fromRecord(state.toRecord());

    assertEquals(state.toRecord(), back.toRecord());
    assertEquals(7_000, back.lastUsedMillis());
    assertEquals(new DeduplicationResult.Duplicate(outcome(5)), back.admit(5, 2));
    assertRefused(Failure.DUPLICATE_EXPIRED, back.admit(1, 1));
  }

  @Test
  void anOutcomeIsNeverReplacedNorPutOutsideTheWindow() {
    run(1, 1);

    assertThrows(IllegalStateException.class, () -> state.remember(1, outcome(2)));
    assertThrows(IllegalStateException.class, () -> state.remember(0, outcome(2)));
    assertThrows(
        IllegalStateException.class, () -> state.remember(1 + Limits.SESSION_WINDOW, outcome(2)));
  }

  private void run(long sequence, long firstIncomplete) {
    assertEquals(DeduplicationResult.FRESH, state.admit(sequence, firstIncomplete));
    state.remember(sequence, outcome(sequence));
  }

  private static WriteOutcome outcome(long number) {
    return WriteOutcome.newBuilder().setApplied(true).setNumber(number).build();
  }

  private static void assertRefused(Failure failure, DeduplicationResult admission) {
    assertEquals(failure, ((DeduplicationResult.Refused) admission).failure());
  }
}
