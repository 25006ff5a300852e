package io.capstan.backup;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The {@code kv backup} command group. */
@Command(
    name = "backup",
    description = {
      "Backs up a cluster while it serves, and restores a backup to any cluster.",
      "",
      "All backups of a cluster go to one directory. Each is whole by itself, and takes only the",
      "room for what has changed since the one before. Copy the directory as it is, with any tool."
    },
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv backup create /mnt/backups --keep 7    one more; the oldest above 7 go",
      "  kv backup list /mnt/backups",
      "  kv backup verify /mnt/backups             is any file damaged?",
      "  kv backup restore /mnt/backups            the latest one, to an empty cluster",
      "  kv backup restore /mnt/backups --replace  returns a live cluster's keyspaces to it"
    })
final class BackupCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  private BackupCommand() {
    this.spec = CommandSpec.create();
  }

  /** Creates the group with its subcommands. */
  static CommandLine create(Terminal terminal) {
    return new CommandLine(new BackupCommand())
        .addSubcommand(new CreateCommand(terminal))
        .addSubcommand(new ListCommand(terminal))
        .addSubcommand(new VerifyCommand(terminal))
        .addSubcommand(new RestoreCommand(terminal))
        .addSubcommand(new RemoveCommand(terminal));
  }

  @Override
  public Integer call() {
    spec.commandLine().usage(spec.commandLine().getOut());
    return Exit.USAGE.code();
  }
}
