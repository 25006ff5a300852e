package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.archive.WindowRetention;
import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.storage.LockMode;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv backup remove} command. */
@Command(
    name = "remove",
    description = "Removes backups, and the files and archived changes that no other backup uses.",
    footer = {"%nExamples:", "  kv backup remove /mnt/backups 20261224T010000Z"})
final class RemoveCommand implements Callable<Integer> {
  @Mixin private Location location = new Location();

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "BACKUP",
      description = "The backups to remove; see kv backup list.")
  private List<String> chosen = new ArrayList<>();

  @Option(
      names = "--force",
      description = "Removes backups even if restore --at needs them to reach some times.")
  private boolean force;

  private final Terminal terminal;

  RemoveCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws Exception {
    BackupStorage storage = location.open(terminal);
    try (storage) {
      BackupRepository backups = BackupRepository.open(storage);
      chosen.forEach(backups::requireId);
      backups.lock(LockMode.DELETE, terminal);
      var unused =
          storage.whileLocked(() -> {
            if (!force) {
              requireUnneeded(backups);
            }
            remove(terminal, backups, chosen);
            return true;
          });
    } catch (IOException e) {
      throw storage.failure(e);
    }
    return Exit.OK.code();
  }

  private void requireUnneeded(BackupRepository backups) throws IOException {
    List<Window> needed = WindowRetention.needed(backups.windows(), chosen, Set.of(), window -> 0);
    if (!needed.isEmpty()) {
      Window window = needed.get(0);
      throw CommandFailed.refused(
          "backup %s starts the restorable window of keyspace \"%s\", %s; nothing was removed"
              .formatted(window.backup().getId(), window.keyspace().getName(), window),
          "to give up the times until the next backup, add --force");
    }
  }

  /** Removes backups and reports the result. The caller holds {@link LockMode#DELETE}. */
  static void remove(Terminal terminal, BackupRepository backups, List<String> ids)
      throws IOException {
    List<String> unreadable = backups.remove(ids);
    backups.pruneArchive();
    if (!ids.isEmpty()) {
      terminal.say("removed: " + String.join(", ", ids));
    }
    if (!unreadable.isEmpty()) {
      terminal.warn(
          "no file was removed, because the manifest of %s is corrupt: remove that backup too"
              .formatted(String.join(", ", unreadable)));
    }
  }
}
