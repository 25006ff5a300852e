package io.capstan.server.strong.raft.host;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.strong.log.LogSize;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogRetentionTest {
  private static final long GIB = 1 << 30;
  private static final long PLENTY = Long.MAX_VALUE;
  private static final LogSize LONG = new LogSize(10 * GIB, 1L << 40);
  private static final RaftSettings.Log SETTINGS =
      RaftSettings.Log.defaults()
          .withBytes(GIB / 8, 8 * GIB)
          .withBudget(new RaftSettings.LogBudget(8 * GIB, GIB, GIB));

  private final LogRetention retention =
      new LogRetention(SETTINGS, new RaftDirectory(Path.of("unused"), 1));

  @Test
  void retainedEntriesAreDividedAmongTheGroups() {
    assertEquals(
        new LogSize(GIB / 8, SETTINGS.heapBytes() / 2 / 260 / 64),
        retention.kept(Collections.nCopies(64, LONG), PLENTY, PLENTY));
  }

  @Test
  void aBusyGroupGetsWhatTheOthersLeave() {
    assertEquals(
        new LogSize(7 * GIB, SETTINGS.indexedEntriesMax() - 10),
        retention.kept(List.of(LONG, LogSize.NONE, new LogSize(GIB, 10)), PLENTY, PLENTY));
  }

  @Test
  void theLogsShrinkBeforeTheDiskIsFull() {
    assertEquals(3 * GIB, retention.kept(List.of(new LogSize(5 * GIB, 1)), PLENTY, GIB).bytes());
  }

  @Test
  void onlyAShortLogMayBeLargerThanTheRows() {
    assertEquals(GIB, retention.kept(List.of(LONG), 1000, PLENTY).bytes());
    assertEquals(2 * GIB, retention.kept(List.of(LONG), 2 * GIB, PLENTY).bytes());
  }
}
