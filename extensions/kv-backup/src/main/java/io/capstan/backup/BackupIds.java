package io.capstan.backup;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;

/**
 * The IDs of backups. An ID is the start time by the clock of the machine that made the backup, so
 * IDs sort in the order of creation only if that clock was always correct.
 */
final class BackupIds {
  private static final DateTimeFormatter FORMAT =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  /** The tolerated clock skew between the machines that create and restore a backup. */
  private static final Duration SKEW_MAX = Duration.ofMinutes(5);

  private BackupIds() {}

  static String of(Instant start) {
    return FORMAT.format(start);
  }

  static boolean isInFuture(String id, Instant now) {
    return id.compareTo(of(now.plus(SKEW_MAX))) > 0;
  }

  /** Returns the IDs that sort after the backup that was just created. */
  static List<String> after(List<String> ids, String created) {
    return ids.stream().filter(id -> id.compareTo(created) > 0).toList();
  }

  /**
   * Returns the IDs, given in ascending order, that retention removes. The backup just created
   * counts as the latest. Backups dated after it neither count nor are removed, because either
   * their date or the current clock may be the wrong one.
   */
  static List<String> expired(List<String> ids, String created, int keep) {
    List<String> earlier = ids.stream().filter(id -> id.compareTo(created) < 0).toList();
    return earlier.subList(0, Math.max(0, earlier.size() - (keep - 1)));
  }
}
