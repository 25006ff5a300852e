package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.FileErrors;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The rules by which {@link SourceChoice} finds the latest backup. Each refusal covers a case in
 * which the latest by date may be a copy of the damage, or may not be the latest at all.
 */
final class DefaultBackups {
  private final BackupRepository repository;
  private final Instant now;
  private final BackupCatalog complete;
  private final String options;

  /** Creates the rules for a command with these options, which the hints repeat. */
  DefaultBackups(BackupRepository repository, Instant now, String options) {
    this.options = options;
    this.repository = repository;
    this.now = now;
    this.complete =
        new BackupCatalog(repository.readable()).where(backup -> !backup.getEnded().isEmpty());
  }

  BackupCatalog complete() {
    return complete;
  }

  /** Returns the backup with this ID, which must be complete. */
  BackupManifest named(String id) {
    repository.requireId(id);
    try {
      BackupManifest backup = repository.read(id);
      if (backup.getEnded().isEmpty()) {
        throw CommandFailed.usage(
            "backup " + id + " was interrupted and is incomplete",
            "restore another one; see: " + repository.command("list"));
      }
      return backup;
    } catch (IOException e) {
      throw unreadable(id, e);
    }
  }

  /**
   * Returns the latest scheduled backup. A follower takes its bases just after restores, and thus
   * after accidents, so a base is the default only if no other backup has the keyspaces.
   */
  BackupManifest scheduled(List<String> wanted) {
    requireOneCluster(complete);
    BackupCatalog scheduled = complete.where(backup -> !repository.isBase(backup));
    BackupCatalog having = complete.withAny(wanted);
    if (having.backups().isEmpty()) {
      return latestOf(complete);
    }
    if (!scheduled.withAny(wanted).backups().isEmpty()) {
      return latestOf(scheduled);
    }
    if (having.backups().size() > 1) {
      throw CommandFailed.usage(
          "%s has no scheduled backup%s, only the follower's: %s"
              .formatted(
                  repository,
                  wanted.isEmpty() ? "" : " of " + String.join(" or ", wanted),
                  String.join(", ", having.ids())),
          nameOne() + "; or choose a time with --at");
    }
    return latestOf(having);
  }

  /** Returns the latest backup of any kind that has one of the keyspaces. */
  BackupManifest newest(List<String> wanted) {
    BackupCatalog having = complete.withAny(wanted);
    requireOneCluster(having);
    return latestOf(having.backups().isEmpty() ? complete : having);
  }

  /**
   * Rejects a name that has belonged to several keyspaces, because the latest may be the empty one
   * that an application created after an accidental drop.
   *
   * @param isLost true if the restore is to another cluster. If a scheduled backup has the latest
   *     keyspace, the earlier ones then do not count: the cluster had continued without them.
   */
  void requireOneKeyspace(RestoreSource latest, RestorePoints points, boolean isLost) {
    String name = latest.name();
    BackupCatalog having = complete.ofClusterOf(latest.backup()).with(name);
    Map<Integer, String> lastBackups = new LinkedHashMap<>();
    having.backups().forEach(backup -> lastBackups.put(incarnation(backup, name), backup.getId()));
    Optional<Integer> scheduled =
        having
            .where(backup -> !repository.isBase(backup))
            .latest()
            .map(backup -> incarnation(backup, name));
    if (isLost && scheduled.equals(Optional.of(latest.keyspace().getIncarnation()))) {
      return;
    }
    lastBackups
        .keySet()
        .removeIf(each ->
            !each.equals(latest.keyspace().getIncarnation())
                && !each.equals(scheduled.orElse(null))
                && points
                    .windowsOf(name)
                    .noneMatch(window ->
                        !window.isEmpty() && each.equals(window.keyspace().getIncarnation())));
    if (lastBackups.size() > 1) {
      throw CommandFailed.usage(
          "\"latest\" is ambiguous: keyspace \"%s\" was converted, replaced, or dropped and created again; the last backup of each, oldest first: %s"
              .formatted(name, String.join(", ", lastBackups.values())),
          nameOne() + "; --plan shows what each has");
    }
  }

  private static int incarnation(BackupManifest backup, String name) {
    return BackupCatalog.keyspace(backup, name).orElseThrow().getIncarnation();
  }

  private BackupManifest latestOf(BackupCatalog catalog) {
    BackupManifest latest = catalog.latest().orElseThrow(this::noBackup);
    requireReadableAfter(latest.getId());
    if (BackupIds.isInFuture(latest.getId(), now)) {
      Optional<BackupManifest> past =
          catalog.where(backup -> !BackupIds.isInFuture(backup.getId(), now)).latest();
      if (past.isPresent()) {
        throw CommandFailed.usage(
            "backup %s is dated in the future, so %s may be the latest; this machine's clock reads %s"
                .formatted(latest.getId(), past.get().getId(), now),
            nameOne());
      }
    }
    return latest;
  }

  CommandFailed noBackup() {
    requireReadableAfter("");
    return CommandFailed.usage(
        repository + " has no complete backup", "see: " + repository.command("list"));
  }

  /** Prevents a silent fallback to an earlier backup. */
  private void requireReadableAfter(String chosen) {
    for (String id : BackupIds.after(repository.ids(), chosen)) {
      try {
        var unused = repository.read(id);
      } catch (NoSuchFileException removed) {
        // A running backup has discarded an unfinished one.
      } catch (IOException e) {
        throw unreadable(id, e);
      }
    }
  }

  /**
   * Rejects backups of several clusters, because the latest may be of the empty cluster that is
   * waiting for the restore.
   */
  private void requireOneCluster(BackupCatalog catalog) {
    Map<String, String> latest = new LinkedHashMap<>();
    catalog.backups().forEach(backup -> latest.put(Manifests.cluster(backup), backup.getId()));
    if (latest.size() > 1) {
      throw CommandFailed.usage(
          "%s has backups of %d clusters; the latest of each: %s"
              .formatted(
                  repository,
                  latest.size(),
                  latest.entrySet().stream()
                      .map(each -> each.getValue() + " of " + each.getKey())
                      .collect(Collectors.joining(", "))),
          nameOne()
              + (options.contains(" --at ") ? "" : "; --at latest adds its archived changes"));
    }
  }

  private CommandFailed unreadable(String id, IOException cause) {
    return CommandFailed.usage(
        repository.storage().describe(id + ".backup")
            + " cannot be read: "
            + FileErrors.reason(cause),
        "name another one to restore; see: " + repository.command("list"));
  }

  private String nameOne() {
    return "name the one to restore: " + repository.command("restore") + " BACKUP" + options;
  }
}
