package io.capstan.client.shell.admin.index;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.IndexQueryCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv index} command group. */
@Command(
    name = "index",
    description = "Finds rows by their JSON fields, and manages the indexes for that.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv index create orders by-status --field /status --field /created",
      "  kv index query orders by-status open",
      "  kv index list orders",
      "  kv index drop orders by-status --yes"
    })
public final class IndexCommand extends CommandGroup {
  private IndexCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new IndexCommand())
        .addSubcommand(new IndexCreateCommand(terminal))
        .addSubcommand(new IndexQueryCommand(terminal))
        .addSubcommand(new IndexListCommand(terminal))
        .addSubcommand(new IndexDropCommand(terminal));
  }
}
