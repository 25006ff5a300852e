package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Randoms;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private static final long MS = 1_000_000;

  @Test
  void oneWriteAtATimeLooksForANewLeaderEvery50MsForASecond() {
    Backoff shared = new Backoff(Randoms.seeded(1));

    assertTrue(shared.mayProbe(0, 0, 0));
    assertFalse(shared.mayProbe(0, 0, 49 * MS));
    assertTrue(shared.mayProbe(1, 0, 49 * MS), "another shard");
    assertTrue(shared.mayProbe(0, 1, 50 * MS));
    assertFalse(shared.mayProbe(0, 20, 1000 * MS));
  }
}
