package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Terminal;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The application of {@code --keep} after a scheduled backup. Backups that cannot be restored do
 * not count. Backups of an earlier cluster with the same name are kept with all their changes,
 * because they may be the only copy of its data.
 */
record RetentionRun(
    BackupRepository backups, BackupManifest created, CapstanClient client, Terminal terminal) {

  /** Removes what the policy allows, unless another command is using the location. */
  void apply(RetentionPolicy policy) throws IOException {
    RetentionPolicy.Plan preview = plan(policy);
    if (preview.isEmpty()) {
      reportKept(preview);
    } else if (backups.tryLockToDelete()) {
      // Other commands can have run between the two locks.
      var unused = backups.storage().whileLocked(() -> execute(plan(policy)));
    } else {
      terminal.warn(
          "--keep removed nothing, because another kv backup command is using %s; the next create --keep will catch up"
              .formatted(backups));
    }
  }

  private RetentionPolicy.Plan plan(RetentionPolicy policy) throws IOException {
    List<BackupManifest> usable = usable(backups.readable(), backups.inventory());
    return policy.plan(
        new RetentionPolicy.Contents(
            usable,
            usable.stream()
                .filter(backups::isBase)
                .map(BackupManifest::getId)
                .collect(Collectors.toSet()),
            backups.archive().windows(usable),
            await(client.admin().latestCluster()).keyspaces()),
        created);
  }

  private List<BackupManifest> usable(
      List<BackupManifest> all, BackupRepository.Inventory inventory) {
    return all.stream()
        .filter(this::isOfThisCluster)
        .filter(backup -> !backup.getEnded().isEmpty() && inventory.hasAllFiles(backup))
        .toList();
  }

  private boolean isOfThisCluster(BackupManifest backup) {
    return Manifests.cluster(backup).equals(Manifests.cluster(created));
  }

  private boolean execute(RetentionPolicy.Plan plan) throws IOException {
    reportKept(plan);
    for (var each :
        plan.ended().stream()
            .collect(Collectors.groupingBy(window -> window.backup().getId()))
            .values()) {
      removeMarks(each);
    }
    RemoveCommand.remove(terminal, backups, List.copyOf(plan.removed()));
    return true;
  }

  /**
   * Ends windows of one backup by removing their marks from its manifest. Every release then knows
   * that the changes after those marks are unneeded rather than lost.
   */
  private void removeMarks(List<Window> ended) throws IOException {
    BackupManifest backup = ended.get(0).backup();
    var marks = ended.stream().map(Window::mark).toList();
    backups.write(
        backup.toBuilder()
            .clearFeeds()
            .addAllFeeds(
                backup.getFeedsList().stream().filter(Predicate.not(marks::contains)).toList())
            .build());
  }

  private void reportKept(RetentionPolicy.Plan plan) {
    plan.kept().forEach((id, reason) -> terminal.say("backup %s is kept %s".formatted(id, reason)));
  }

  /** Warns of the backups that retention never removes. */
  void warnOfPermanentBackups() throws IOException {
    List<BackupManifest> all = backups.readable();
    BackupRepository.Inventory inventory = backups.inventory();
    long others = all.stream().filter(backup -> !isOfThisCluster(backup)).count();
    if (others > 0) {
      terminal.warn(
          "backups of another cluster with the same name stay until you remove them (%d); see: %s"
              .formatted(others, backups.command("list")));
    }
    for (BackupManifest backup : all) {
      if (backup.getFeedsCount() > 0
          && !backup.getEnded().isEmpty()
          && !inventory.hasAllFiles(backup)) {
        terminal.warn(
            "backup %s lacks files, and keeps all later changes in the archive until you run: %s %s"
                .formatted(backup.getId(), backups.command("remove"), backup.getId()));
      }
    }
    List<String> ids = usable(all, inventory).stream().map(BackupManifest::getId).toList();
    List<String> future = BackupIds.after(ids, created.getId());
    if (!future.isEmpty()) {
      terminal.warn(
          "some backups are dated in the future: %s. --keep neither counts nor removes them. Check this machine's clock; if it is correct, remove them: %s BACKUP"
              .formatted(String.join(", ", future), backups.command("remove")));
    }
  }
}
