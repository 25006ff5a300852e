package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.v1.Keyspace;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** A selection of complete backups, oldest first. */
record BackupCatalog(List<BackupManifest> backups) {
  /** Returns a backup's keyspaces, without the temporary ones of a restore that was running. */
  static List<Keyspace> keyspaces(BackupManifest backup) {
    return backup.getCluster().getKeyspacesList().stream()
        .filter(keyspace -> !TargetKeyspaces.isTemporary(keyspace.getName()))
        .toList();
  }

  static List<String> names(BackupManifest backup) {
    return keyspaces(backup).stream().map(Keyspace::getName).toList();
  }

  static Optional<Keyspace> keyspace(BackupManifest backup, String name) {
    return backup.getCluster().getKeyspacesList().stream()
        .filter(keyspace -> keyspace.getName().equals(name))
        .findFirst();
  }

  BackupCatalog where(Predicate<BackupManifest> condition) {
    return new BackupCatalog(backups.stream().filter(condition).toList());
  }

  /** Returns the backups of the same cluster as the given one. */
  BackupCatalog ofClusterOf(BackupManifest backup) {
    return where(other -> Manifests.cluster(other).equals(Manifests.cluster(backup)));
  }

  /** Returns the backups that have a keyspace of this name. */
  BackupCatalog with(String name) {
    return withAny(List.of(name));
  }

  /** Returns the backups that have this keyspace, rather than another one of its name. */
  BackupCatalog withIncarnationOf(Keyspace keyspace) {
    return where(backup -> has(backup, keyspace));
  }

  static boolean has(BackupManifest backup, Keyspace keyspace) {
    return keyspace(backup, keyspace.getName())
        .filter(stored -> stored.getIncarnation() == keyspace.getIncarnation())
        .isPresent();
  }

  /** Returns the backups that have one of the keyspaces, or all backups if none is named. */
  BackupCatalog withAny(Collection<String> names) {
    return where(backup ->
        names.isEmpty() || names.stream().anyMatch(name -> keyspace(backup, name).isPresent()));
  }

  Optional<BackupManifest> latest() {
    return backups.isEmpty() ? Optional.empty() : Optional.of(backups.get(backups.size() - 1));
  }

  List<String> ids() {
    return backups.stream().map(BackupManifest::getId).toList();
  }

  /**
   * Ends a window at the first backup that has its keyspace under another name. Its chain
   * continues, but the name may then belong to another keyspace, even one without a feed.
   */
  Window untilRenamed(Window window) {
    Keyspace kept = window.keyspace();
    for (BackupManifest later : ofClusterOf(window.backup()).backups()) {
      if (later.getId().compareTo(window.backup().getId()) > 0
          && keyspaces(later).stream()
              .filter(each -> each.getIncarnation() == kept.getIncarnation())
              .anyMatch(each -> !each.getName().equals(kept.getName()))) {
        long end =
            keyspace(later, kept.getName()).isPresent()
                ? Instant.parse(later.getBegun()).toEpochMilli() - 1
                : Instant.parse(later.getEnded()).toEpochMilli();
        return window.endingBy(end);
      }
    }
    return window;
  }
}
