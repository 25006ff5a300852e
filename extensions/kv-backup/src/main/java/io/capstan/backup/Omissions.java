package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The data that a location has, and a restore leaves out.
 *
 * @param backups the complete backups of the sources' cluster
 * @param windows the windows that start from them
 * @param usesArchive true if the restore was asked for a time
 */
record Omissions(BackupCatalog backups, List<Window> windows, boolean usesArchive) {
  /**
   * Returns the descriptions by keyspace, including the keyspaces that are not restored at all.
   *
   * @param selected true if the operator has named the keyspaces
   */
  Map<String, List<String>> of(List<RestoreSource> sources, boolean selected) {
    Map<String, List<String>> omitted = new LinkedHashMap<>();
    sources.forEach(source -> omitted.put(source.name(), of(source)));
    List<BackupManifest> others =
        selected ? sources.stream().map(RestoreSource::backup).toList() : backups.backups();
    for (BackupManifest backup : others) {
      for (String name : BackupCatalog.names(backup)) {
        omitted.computeIfAbsent(
            name, unused -> List.of(selected ? "all rows (not selected)" : elsewhere(name)));
      }
    }
    return omitted;
  }

  private String elsewhere(String name) {
    return "all rows (the last backup that has them is %s)"
        .formatted(backups.with(name).latest().orElseThrow().getId());
  }

  private List<String> of(RestoreSource source) {
    List<String> omitted = new ArrayList<>();
    laterChanges(source).ifPresent(omitted::add);
    BackupCatalog named = backups.with(source.name());
    named
        .withIncarnationOf(source.keyspace())
        .latest()
        .filter(backup -> Instant.parse(backup.getBegun()).toEpochMilli() > source.millis())
        .ifPresent(backup -> omitted.add("the later state in backup " + backup.getId()));
    named
        .where(backup -> !BackupCatalog.has(backup, source.keyspace()))
        .latest()
        .ifPresent(backup ->
            omitted.add(
                "the state %s a replacement or drop, in backup %s"
                    .formatted(
                        backup.getId().compareTo(source.backup().getId()) < 0 ? "before" : "after",
                        backup.getId())));
    return omitted;
  }

  private Optional<String> laterChanges(RestoreSource source) {
    Optional<Window> last =
        windows.stream()
            .filter(window ->
                window.keyspace().getIncarnation() == source.keyspace().getIncarnation()
                    && !window.isEmpty()
                    && window.untilMillis() >= source.millis())
            .max(Comparator.comparingLong(Window::untilMillis));
    if (last.isEmpty()) {
      return usesArchive
          ? Optional.of("all changes after the backup, because none are archived")
          : Optional.empty();
    }
    if (last.get().untilMillis() > source.millis()) {
      return Optional.of(
          "the archived changes until "
              + Instant.ofEpochMilli(last.get().untilMillis())
              + (usesArchive ? "" : " (to restore them, add --at latest)"));
    }
    return last.get().unbroken()
        ? Optional.empty()
        : Optional.of(
            "later archived changes, because a segment is missing or a clock was wrong (see: kv backup verify)");
  }
}
