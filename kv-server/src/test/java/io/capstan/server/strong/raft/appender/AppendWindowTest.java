package io.capstan.server.strong.raft.appender;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AppendWindowTest {
  private final AppendWindow window = new AppendWindow();

  @Test
  void congestionDoesNotLetASmallAppendOvertake() {
    assertFalse(window.add(1, 1, false, 0).bulk());
    assertFalse(window.add(2, 1, true, 0).bulk());
  }

  @Test
  void oneAppendProbesAndLaterOnesArePipelinedUpToALimit() {
    AppendWindow.Append probe = window.add(0, 1, false, 0);
    assertFalse(window.hasRoom());
    assertFalse(window.hasRoomIfDistant());

    window.acknowledge(probe, 1);
    int sent = 0;
    while (window.hasRoom()) {
      var unused = window.add(++sent, 1, false, 1);
    }

    assertEquals(16, sent);
    while (window.hasRoomIfDistant()) {
      var unused = window.add(++sent, 1, false, 1);
    }
    assertEquals(128, sent);
  }

  @Test
  void acknowledgmentsMayArriveOutOfOrder() {
    AppendWindow.Append first = window.add(1, 1, false, 0);
    AppendWindow.Append second = window.add(2, 1, false, 0);
    var unused = window.add(3, 1, false, 0);

    window.acknowledge(second, 1);
    window.acknowledge(first, 1);

    assertEquals(3, window.firstUnacknowledged(4));
  }

  @Test
  void aSmallAppendDoesNotOvertakeALargeOne() {
    assertTrue(window.add(1, 1 << 20, true, 0).bulk());
    AppendWindow.Append small = window.add(2, 1, false, 0);
    assertTrue(small.bulk());

    window.acknowledge(small, 1);

    assertFalse(window.add(3, 1, false, 1).bulk());
  }

  @Test
  void retriesToADeadFollowerAlwaysBackOff() {
    for (int failure = 1; failure < 10_000; failure++) {
      window.reset(0);
      assertTrue(window.retryNanos() >= TimeUnit.MILLISECONDS.toNanos(failure > 60 ? 250 : 1));
    }
  }
}
