package io.capstan.client.shell.admin.consumer;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv consumer} command group. */
@Command(
    name = "consumer",
    description = "Lists, repairs and deletes the named consumers of change feeds.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv consumer list",
      "  kv consumer skip mailer -k orders --change 1a2f60c3b7d04100-5be2c917 --yes",
      "  kv consumer reset mailer -k orders --to now --yes"
    })
public final class ConsumerCommand extends CommandGroup {
  private ConsumerCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new ConsumerCommand())
        .addSubcommand(new ConsumerListCommand(terminal))
        .addSubcommand(new ConsumerSkipCommand(terminal))
        .addSubcommand(new ConsumerResetCommand(terminal))
        .addSubcommand(new ConsumerDeleteCommand(terminal));
  }
}
