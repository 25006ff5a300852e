package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.v1.Keyspace;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Everything that a restore will bring back, which is fixed before its first write.
 *
 * @param sources one for each keyspace, all of one cluster
 * @param targets the name that each keyspace gets in the cluster, in the order of the sources
 * @param leftOut descriptions of the data that is not restored, by keyspace
 */
record RestorePlan(
    List<RestoreSource> sources, Map<Keyspace, String> targets, Map<String, List<String>> leftOut) {
  /** Returns the backups that the restore reads, oldest first. */
  List<BackupManifest> backups() {
    return sources.stream()
        .map(RestoreSource::backup)
        .distinct()
        .sorted(Comparator.comparing(BackupManifest::getId))
        .toList();
  }

  /** Returns the backup that supplies the users and the cluster's settings. */
  BackupManifest newestBackup() {
    List<BackupManifest> backups = backups();
    return backups.get(backups.size() - 1);
  }

  String target(RestoreSource source) {
    return targets.getOrDefault(source.keyspace(), source.name());
  }

  /**
   * Returns the arguments that choose the same sources again, if there are any. The default backup
   * and "5m ago" change with time, and a new backup can be a copy of a partially restored keyspace.
   */
  Optional<String> repetition() {
    List<Instant> times =
        sources.stream().flatMap(source -> source.replayedUntil().stream()).distinct().toList();
    boolean oneBackup = backups().size() == 1;
    String id = newestBackup().getId();
    if (times.isEmpty()) {
      return oneBackup ? Optional.of(id) : Optional.empty();
    }
    if (oneBackup) {
      return Optional.of(id + " --at " + (times.size() == 1 ? times.get(0) : "latest"));
    }
    return sources.stream().allMatch(sources.get(0)::isSimultaneousWith)
        ? Optional.of("--at " + times.get(0))
        : Optional.empty();
  }
}
