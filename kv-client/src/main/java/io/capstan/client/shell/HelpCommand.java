package io.capstan.client.shell;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code kv help} command. Unlike picocli's, it follows subcommands to any depth. */
@Command(
    name = "help",
    description = "Shows the options and examples of a command.",
    footer = {"%nExamples:", "  kv help put", "  kv help keyspace alter"})
final class HelpCommand implements Callable<Integer> {
  @Parameters(paramLabel = "COMMAND", description = "A command and its subcommands.")
  private List<String> words = new ArrayList<>();

  @Spec private @Nullable CommandSpec spec;

  /** Ignores the words after a command without subcommands, which are that command's arguments. */
  @Override
  public Integer call() {
    CommandLine help = Objects.requireNonNull(spec).commandLine();
    CommandLine command = help.getParent();
    for (int i = 0; i < words.size() && !command.getSubcommands().isEmpty(); i++) {
      CommandLine subcommand = command.getSubcommands().get(words.get(i));
      if (subcommand == null) {
        throw new UnmatchedArgumentException(command, List.of(words.get(i)));
      }
      command = subcommand;
    }
    command.usage(help.getOut(), help.getColorScheme());
    return Exit.OK.code();
  }
}
