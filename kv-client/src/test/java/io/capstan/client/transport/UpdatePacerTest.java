package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UpdatePacerTest {
  private static final int GETS = UpdatePacer.OPERATIONS_MIN - 2;

  private final UpdatePacer pacer = new UpdatePacer();
  private final List<Runnable> timeouts = new ArrayList<>();
  private int resumed;

  @BeforeEach
  void saturate() {
    pacer.setSaturated(true);
  }

  private void send(int gets, int writes) {
    for (int i = 0; i < gets; i++) {
      pacer.getQueued();
    }
    for (int i = 0; i < writes; i++) {
      pacer.writeQueued(0);
      pacer.writeSent();
    }
    pacer.frameSent();
  }

  private boolean defer() {
    return pacer.defer(
        () -> resumed++,
        (delay, task) -> {
          timeouts.add(task);
          return () -> {};
        });
  }

  @Test
  void aFrameWaitsUntilAllEarlierWritesHaveEnded() {
    send(GETS, 2);
    assertTrue(defer());
    pacer.writeEnded();
    assertEquals(0, resumed);
    pacer.writeEnded();
    assertEquals(1, resumed);
    assertFalse(defer());
  }

  @Test
  void nothingWaitsForANodeWithSpareCpuTime() {
    pacer.setSaturated(false);
    send(GETS, 2);
    assertFalse(defer());
  }

  @Test
  void nothingWaitsAfterASmallFrameOrOneThatHardlyMixesGetsAndWrites() {
    send(GETS - 1, 2);
    assertFalse(defer());
    send(0, 100);
    assertFalse(defer());
    send(2 * UpdatePacer.GETS_PER_WRITE_MAX + 1, 2);
    assertFalse(defer());
    send(2 * UpdatePacer.GETS_PER_WRITE_MAX, 2);
    assertTrue(defer());
  }

  @Test
  void nothingWaitsAfterAFrameWithTheWritesOfSeveralShards() {
    pacer.writeQueued(1);
    send(GETS, 2);
    assertFalse(defer());
    send(GETS, 2);
    assertTrue(defer());
  }

  @Test
  void anotherOperationEndsTheDelayAndPreventsTheNext() {
    send(GETS, 2);
    assertTrue(defer());
    pacer.expedite();
    assertEquals(1, resumed);
    send(GETS, 2);
    assertFalse(defer());
  }

  @Test
  void aFrameBehindAStalledWriteIsResumedOnceByTheTimeout() {
    send(GETS, 2);
    assertTrue(defer());
    assertTrue(pacer.isDelaying());
    timeouts.get(0).run();
    assertFalse(pacer.isDelaying());
    pacer.writeEnded();
    pacer.writeEnded();
    assertEquals(1, resumed);
  }
}
