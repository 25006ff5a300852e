package io.capstan.backup;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv backup remove} command. */
@Command(
    name = "remove",
    description = "Removes backups, and the files that no other backup uses.",
    footer = {"%nExamples:", "  kv backup remove /mnt/backups 20261224T010000Z"})
final class RemoveCommand implements Callable<Integer> {
  @Mixin private Location location = new Location();

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "BACKUP",
      description = "The backups to remove; see kv backup list.")
  private List<String> chosen = new ArrayList<>();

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
      storage.lock();
      remove(terminal, backups, chosen);
    } catch (IOException e) {
      throw storage.failure(e);
    }
    return Exit.OK.code();
  }

  /** Removes backups and reports the result on the terminal. */
  static void remove(Terminal terminal, BackupRepository backups, List<String> ids)
      throws IOException {
    List<String> unreadable = backups.storage().whileLocked(() -> backups.remove(ids));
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
