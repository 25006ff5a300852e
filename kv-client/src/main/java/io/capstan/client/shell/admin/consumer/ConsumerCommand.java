package io.capstan.client.shell.admin.consumer;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv consumer} command group. */
@Command(
    name = "consumer",
    description = "Lists, resets and deletes the named consumers of change feeds.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv consumer list",
      "  kv consumer reset mailer -k orders --to now --yes"
    })
public final class ConsumerCommand extends CommandGroup {
  private ConsumerCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new ConsumerCommand())
        .addSubcommand(new ConsumerListCommand(terminal))
        .addSubcommand(new ConsumerResetCommand(terminal))
        .addSubcommand(new ConsumerDeleteCommand(terminal));
  }
}
