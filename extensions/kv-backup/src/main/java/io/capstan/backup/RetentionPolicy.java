package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.archive.WindowRetention;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The rules of {@code --keep} and {@code --keep-window}, as a pure function.
 *
 * @param keep the number of scheduled backups to keep
 * @param reach how far back restores must reach, or null for the defaults
 */
record RetentionPolicy(int keep, @Nullable Duration reach) {
  /** The default age up to which the last backup of a dropped or replaced keyspace is kept. */
  private static final Duration LAST_COPY_AGE = Duration.ofDays(7);

  /**
   * One cluster's part of a location.
   *
   * @param backups those that can be restored, oldest first
   * @param bases the IDs of those that a follower took
   * @param live the cluster's current keyspaces
   */
  record Contents(
      List<BackupManifest> backups, Set<String> bases, List<Window> windows, List<Keyspace> live) {}

  /**
   * The changes to make.
   *
   * @param removed the IDs of the backups to remove
   * @param kept by ID, the reason why a backup stays although {@code keep} does not cover it
   * @param ended the windows of remaining backups whose changes are no longer needed
   */
  record Plan(Set<String> removed, Map<String, String> kept, List<Window> ended) {
    boolean isEmpty() {
      return removed.isEmpty() && ended.isEmpty();
    }
  }

  /** Returns the plan after a scheduled backup was created. */
  Plan plan(Contents contents, BackupManifest created) {
    Set<String> removed = candidates(contents, created.getId());
    Map<String, String> sources = restoreSources(contents);
    Map<String, String> kept = lastCopies(contents, created);
    kept.putAll(sources);
    kept.keySet().retainAll(removed);
    removed.removeAll(kept.keySet());
    ToLongFunction<Window> horizon = horizon(contents.windows(), created);
    for (Window window :
        WindowRetention.needed(contents.windows(), removed, contents.bases(), horizon)) {
      removed.remove(window.backup().getId());
      kept.put(
          window.backup().getId(),
          "for the restorable window of keyspace " + window.keyspace().getName());
    }
    List<Window> remaining =
        contents.windows().stream()
            .filter(window -> !removed.contains(window.backup().getId()))
            .toList();
    List<Window> ended =
        WindowRetention.superseded(remaining, horizon).stream()
            .filter(window -> !sources.containsKey(window.backup().getId()))
            .toList();
    return new Plan(removed, kept, ended);
  }

  /** Returns all earlier bases, and the scheduled backups before the latest {@code keep}. */
  private Set<String> candidates(Contents contents, String created) {
    Set<String> candidates = new TreeSet<>();
    List<String> scheduled = new ArrayList<>();
    for (BackupManifest backup : contents.backups()) {
      if (!contents.bases().contains(backup.getId())) {
        scheduled.add(backup.getId());
      } else if (backup.getId().compareTo(created) < 0) {
        candidates.add(backup.getId());
      }
    }
    candidates.addAll(BackupIds.expired(scheduled, created, keep));
    return candidates;
  }

  private static Map<String, String> restoreSources(Contents contents) {
    return contents.backups().stream()
        .filter(backup ->
            contents.live().stream().anyMatch(target -> FileRestore.isSourceOf(backup, target)))
        .collect(
            Collectors.toMap(
                BackupManifest::getId, backup -> "because an unfinished restore needs it"));
  }

  /** Finds the last scheduled backup of each keyspace that was since dropped or replaced. */
  private Map<String, String> lastCopies(Contents contents, BackupManifest created) {
    Set<Integer> settled = incarnations(created.getCluster().getKeyspacesList());
    settled.retainAll(incarnations(contents.live()));
    Instant oldest =
        Instant.parse(created.getEnded()).minus(Objects.requireNonNullElse(reach, LAST_COPY_AGE));
    Map<String, String> reasons = new TreeMap<>();
    for (int i = contents.backups().size() - 1; i >= 0; i--) {
      BackupManifest backup = contents.backups().get(i);
      if (!contents.bases().contains(backup.getId())
          && backup.getId().compareTo(created.getId()) < 0
          && Instant.parse(backup.getEnded()).isAfter(oldest)) {
        claim(backup, settled, reasons);
      }
    }
    return reasons;
  }

  private static void claim(
      BackupManifest backup, Set<Integer> settled, Map<String, String> reasons) {
    for (Keyspace keyspace : backup.getCluster().getKeyspacesList()) {
      if (!TargetKeyspaces.isTemporary(keyspace.getName())
          && settled.add(keyspace.getIncarnation())) {
        reasons.putIfAbsent(
            backup.getId(),
            "because it is the last one from before keyspace %s was dropped, replaced or converted"
                .formatted(keyspace.getName()));
      }
    }
  }

  private static Set<Integer> incarnations(List<Keyspace> keyspaces) {
    return keyspaces.stream()
        .map(Keyspace::getIncarnation)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Returns the earliest time that must remain restorable in a window's feed. */
  private ToLongFunction<Window> horizon(List<Window> windows, BackupManifest created) {
    long now = Instant.parse(created.getEnded()).toEpochMilli();
    Map<String, Long> retention = new HashMap<>();
    windows.forEach(window ->
        retention.merge(
            window.feed(), window.keyspace().getFeed().getRetentionMillis(), Math::max));
    return window ->
        now - (reach != null ? reach.toMillis() : retention.getOrDefault(window.feed(), 0L));
  }
}
