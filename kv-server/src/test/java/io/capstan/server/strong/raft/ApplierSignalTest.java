package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ApplierSignalTest {
  private long nanos;
  private boolean deferrable;
  private final ApplierSignal signal = new ApplierSignal(() -> nanos, () -> deferrable);

  @Test
  void signalsBeforeAWaitEndItOnce() throws InterruptedException {
    signal.signal();
    assertTrue(wakes());
    assertFalse(signal.await(0, TimeUnit.SECONDS));
  }

  @Test
  void deferrableCommitsShareAWakeUp() throws InterruptedException {
    deferrable = true;
    assertTrue(wakes());
    assertFalse(wakes());
    nanos += ApplierSignal.BATCH_NANOS;
    assertTrue(wakes());
    deferrable = false;
    assertTrue(wakes());
  }

  private boolean wakes() throws InterruptedException {
    signal.signal();
    return signal.await(0, TimeUnit.SECONDS);
  }
}
