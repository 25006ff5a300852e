package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Randoms;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private static final long MS = 1_000_000;

  @Test
  void oneWriteAtATimeLooksForANewLeaderEvery50MsForASecond() {
    Backoff shared = new Backoff(Randoms.seeded(1));

    assertEquals(50 * MS, shared.shortenForElection(900 * MS, 1, 0));
    assertEquals(900 * MS, shared.shortenForElection(900 * MS, 1, 49 * MS));
    assertEquals(50 * MS, shared.shortenForElection(900 * MS, 2, 50 * MS));
    assertEquals(900 * MS, shared.shortenForElection(900 * MS, 21, 1000 * MS));
  }
}
