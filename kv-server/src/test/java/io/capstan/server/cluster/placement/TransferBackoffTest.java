package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TransferBackoffTest {
  @Test
  void theBackoffOfANodeDoublesUntilATransferSucceeds() {
    long later = Duration.ofSeconds(20).toNanos();
    TransferBackoff backoff = new TransferBackoff();
    backoff.failed("n2", 0);
    assertFalse(backoff.allows("n2", later - 1));
    assertTrue(backoff.allows("n3", 0));
    assertTrue(backoff.allows("n2", later));
    backoff.failed("n2", later);
    assertFalse(backoff.allows("n2", 2 * later));
    backoff.succeeded("n2");
    assertTrue(backoff.allows("n2", 2 * later));
  }
}
