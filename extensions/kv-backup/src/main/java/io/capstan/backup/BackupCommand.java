package io.capstan.backup;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv backup} command group. */
@Command(
    name = "backup",
    description = {
      "Backs up a running cluster, and restores a backup to any cluster.",
      "",
      "All backups of a cluster go to one location: a directory, or s3://BUCKET/PREFIX. Each backup is",
      "complete, but uses space only for the files added since the previous one. A location can be",
      "copied with any tool. S3 credentials come from the standard AWS variables, profiles and roles."
    },
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv backup create /mnt/backups --keep 7    back up, and keep the latest 7",
      "  kv backup create s3://backups/prod        back up to object storage",
      "  kv backup list /mnt/backups",
      "  kv backup verify /mnt/backups             check for corrupt files",
      "  kv backup restore /mnt/backups            the latest one, to an empty cluster",
      "  kv backup restore /mnt/backups --replace  roll back a live cluster's keyspaces",
      "  kv backup follow /mnt/backups             archive changes, for restore --at"
    })
final class BackupCommand extends CommandGroup {
  private BackupCommand() {}

  static CommandLine create(Terminal terminal) {
    return new CommandLine(new BackupCommand())
        .addSubcommand(new CreateCommand(terminal))
        .addSubcommand(new FollowCommand(terminal))
        .addSubcommand(new ListCommand(terminal))
        .addSubcommand(new VerifyCommand(terminal))
        .addSubcommand(new RestoreCommand(terminal))
        .addSubcommand(new RemoveCommand(terminal));
  }
}
