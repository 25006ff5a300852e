package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReadersTest {
  private long seconds;
  private boolean watched;
  private int announcements;
  private final Readers readers =
      new Readers(() -> TimeUnit.SECONDS.toNanos(seconds), () -> watched, () -> announcements++);

  @Test
  void onlyTheFirstReadAfterAQuietPeriodIsAnnounced() {
    for (; seconds < 30; seconds++) {
      readers.recordRead();
    }
    assertTrue(readers.arePresent());
    assertEquals(1, announcements);

    seconds += 10;
    assertFalse(readers.arePresent());
    readers.recordRead();

    assertEquals(2, announcements);
  }

  @Test
  void aWaitingWatchIsAReader() {
    assertFalse(readers.arePresent());
    watched = true;
    assertTrue(readers.arePresent());
  }
}
