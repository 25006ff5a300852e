package io.capstan.backup;

import io.capstan.backup.archive.ChainCheck;
import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv backup verify} command, which checks that backups can be restored. */
@Command(
    name = "verify",
    description = {
      "Reads the files of backups and archived changes, and lists those that are corrupt or missing.",
      "",
      "Exits with 3 if there are any, or if no backup is complete. A corrupt file is renamed with"
          + " the",
      "suffix .damaged, so that the next kv backup create copies it again if the node still has it."
    },
    footer = {
      "%nExamples:",
      "  kv backup verify /mnt/backups",
      "  kv backup verify /mnt/backups 20261224T010000Z"
    })
final class VerifyCommand implements Callable<Integer> {
  @Mixin private Location location = new Location();

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "BACKUP",
      description = "Verifies only these backups, and no changes; see kv backup list.")
  private List<String> chosen = new ArrayList<>();

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  private final Terminal terminal;

  VerifyCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws Exception {
    BackupStorage storage = location.open(terminal);
    try (storage) {
      BackupRepository backups = BackupRepository.open(storage);
      chosen.forEach(backups::requireId);
      backups.lockToRead(terminal);
      return verify(backups);
    } catch (IOException e) {
      throw storage.failure(e);
    }
  }

  private int verify(BackupRepository backups) throws IOException {
    boolean corrupt = false;
    int intact = 0;
    try (Progress progress = new Progress(terminal)) {
      Verification verification = Verification.streaming(backups.storage(), progress);
      for (String id : chosen.isEmpty() ? backups.ids() : chosen) {
        Findings findings = inspect(backups, id, verification);
        progress.close();
        if (chosen.isEmpty() && !findings.problems().isEmpty() && !backups.ids().contains(id)) {
          continue; // a backup that has just ended has removed this interrupted one
        }
        print("backup", id, findings.problems());
        boolean counts = !findings.interrupted() || !chosen.isEmpty();
        corrupt |= counts && !findings.problems().isEmpty();
        intact += findings.problems().isEmpty() ? 1 : 0;
      }
    }
    corrupt |= chosen.isEmpty() && !verifyArchive(backups);
    if (intact == 0 && chosen.isEmpty()) {
      terminal.warn("there is no backup in " + location + " that can be restored");
    }
    return (corrupt || intact == 0 ? Exit.REFUSED : Exit.OK).code();
  }

  private boolean verifyArchive(BackupRepository backups) throws IOException {
    boolean intact = true;
    List<BackupManifest> starts = backups.starts();
    for (String chain : backups.archive().chainNames("")) {
      List<String> problems = new ChainCheck(backups.archive(), chain).problems(starts);
      print("archive", chain, problems);
      intact &= problems.isEmpty();
    }
    return intact;
  }

  /** The problems found in one backup. An interrupted backup is one that never completed. */
  private record Findings(boolean interrupted, List<String> problems) {}

  private static Findings inspect(BackupRepository backups, String id, Verification verification)
      throws IOException {
    BackupManifest backup;
    try {
      backup = backups.read(id);
    } catch (IOException e) {
      return new Findings(false, List.of(id + ".backup cannot be read: " + FileErrors.reason(e)));
    }
    return backup.getEnded().isEmpty()
        ? new Findings(
            true,
            List.of("it was interrupted or is still running; the next backup reuses its files"))
        : new Findings(false, verification.problems(backup));
  }

  private void print(String kind, String id, List<String> problems) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields ->
              fields
                  .field(kind, id)
                  .field("whole", problems.isEmpty())
                  .array("problems", problems));
      return;
    }
    terminal
        .out()
        .println(kind + " " + id + (problems.isEmpty() ? " is intact" : " cannot be restored:"));
    problems.forEach(problem -> terminal.out().println("  " + problem));
  }
}
