package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class BackupIdsTest {
  private static final List<String> IDS = List.of("1", "2", "3", "8", "9");

  @Test
  void retentionCountsBackFromTheBackupJustCreated() {
    assertEquals(List.of("1", "2", "3"), BackupIds.expired(IDS, "9", 2));
    assertEquals(List.of("1"), BackupIds.expired(IDS, "3", 2));
    assertEquals(List.of(), BackupIds.expired(IDS, "3", 4));
  }

  @Test
  void aClockThatIsBehindRemovesNothing() {
    assertEquals(List.of(), BackupIds.expired(IDS, "1", 1));
  }
}
