package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.log.LogPosition;
import io.capstan.server.testing.Await;
import org.junit.jupiter.api.Test;

class SubmissionsTest {
  private static final LogPosition FIRST = new LogPosition(1, 1);

  private final Submissions submissions = new Submissions(7);

  @Test
  void aResultReachesTheSubmitter() {
    var outcome = submissions.add(FIRST, 1);
    submissions.complete(FIRST, "done");
    submissions.abandon("stepped down");
    assertEquals("done", Await.result(outcome));
  }

  @Test
  void anotherLeadersEntryAtTheSameIndexIsNoResult() {
    var outcome = submissions.add(FIRST, 1);
    submissions.complete(new LogPosition(2, 1), "other");
    submissions.abandon("stepped down");
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(outcome));
  }

  @Test
  void aStoppedReplicaRefusesEntries() {
    var outcome = submissions.add(FIRST, 1);
    submissions.close("stopped");
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(outcome));
    assertRefuses();
  }

  @Test
  void theBytesAndEntriesInFlightAreLimited() {
    submissions.add(FIRST, Submissions.BYTES_MAX);
    assertRefuses();
    submissions.complete(FIRST, "done");
    for (int i = 0; i < Submissions.ENTRIES_MAX; i++) {
      submissions.add(new LogPosition(1, 2 + i), 1);
    }
    assertRefuses();
  }

  private void assertRefuses() {
    var refusal =
        assertThrows(CapstanException.class, () -> submissions.add(new LogPosition(1, 99), 1));
    assertEquals(Failure.UNAVAILABLE, refusal.failure());
  }
}
