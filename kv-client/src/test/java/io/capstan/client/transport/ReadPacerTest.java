package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadPacerTest {
  private static final int BUSY = ReadPacer.OPERATIONS_MIN;

  private final ReadPacer pacer = new ReadPacer();
  private final List<Runnable> timeouts = new ArrayList<>();
  private int resumed;

  private boolean defer(int outstanding) {
    return pacer.defer(
        outstanding,
        () -> resumed++,
        (delay, task) -> {
          timeouts.add(task);
          return () -> {};
        });
  }

  @Test
  void onlyABusyStreamWaitsForItsPreviousFrame() {
    assertFalse(defer(BUSY));
    pacer.frameSent();
    assertFalse(defer(BUSY - 1));
    assertTrue(defer(BUSY));
    assertEquals(0, resumed);

    pacer.frameReceived();
    assertEquals(1, resumed);
    assertFalse(defer(BUSY));
  }

  @Test
  void otherOperationsNeitherWaitNorDelayGets() {
    pacer.frameSent();
    assertTrue(defer(BUSY));
    pacer.expedite();
    assertEquals(1, resumed);
    assertFalse(defer(BUSY));

    pacer.frameSent();
    assertFalse(defer(BUSY));
  }

  @Test
  void aFrameForASilentNodeIsResumedOnceByTheTimeout() {
    pacer.frameSent();
    assertTrue(defer(BUSY));
    assertTrue(pacer.isDelaying());
    timeouts.get(0).run();
    assertFalse(pacer.isDelaying());
    assertEquals(1, resumed);

    pacer.frameReceived();
    assertEquals(1, resumed);
  }
}
