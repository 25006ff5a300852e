package io.capstan.client.shell.interactive;

import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Terminal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The positions in a command line that hold values. Only there is JSON kept as typed, because
 * scripts rely on the quoting rules for keys. Thread-safe.
 */
final class ValuePositions {
  private static final Set<String> PREFIXES = Set.of("kv", "explain");
  private static final Set<String> COMMANDS = Set.of("put", "cas", "getset", "set", "map");
  private static final Set<String> LABELS = Set.of("VALUE", "OLD", "ELEMENT");

  /** The commands' declarations, which are only inspected and never run. */
  private static final Map<String, CommandSpec> SPECS = new ConcurrentHashMap<>();

  private ValuePositions() {}

  /** Returns true if the word that follows {@code before} is a value. */
  static boolean follows(List<String> before) {
    List<String> words = before.stream().dropWhile(PREFIXES::contains).toList();
    if (words.size() < 2 || !COMMANDS.contains(words.get(0))) {
      return false;
    }
    CommandSpec command = SPECS.computeIfAbsent(words.get(0), ValuePositions::specOf);
    CommandLine subcommand = command.subcommands().get(words.get(1));
    return subcommand == null
        ? follows(command, words.subList(1, words.size()))
        : follows(subcommand.getCommandSpec(), words.subList(2, words.size()));
  }

  private static boolean follows(CommandSpec command, List<String> arguments) {
    int position = 0;
    boolean optionsEnded = false;
    OptionSpec awaitsArgument = null;
    for (String word : arguments) {
      if (awaitsArgument != null) {
        awaitsArgument = null;
      } else if (optionsEnded || !isOption(command, word)) {
        position++;
      } else {
        optionsEnded = word.equals("--");
        OptionSpec option = command.optionsMap().get(word);
        awaitsArgument = option != null && option.arity().min() > 0 ? option : null;
      }
    }
    return awaitsArgument == null ? isValueAt(command, position) : isValue(awaitsArgument);
  }

  private static boolean isOption(CommandSpec command, String word) {
    return word.startsWith("--")
        || (word.length() > 1 && command.optionsMap().containsKey(word.substring(0, 2)));
  }

  private static boolean isValueAt(CommandSpec command, int position) {
    return command.positionalParameters().stream()
        .anyMatch(parameter -> parameter.index().contains(position) && isValue(parameter));
  }

  private static boolean isValue(ArgSpec argument) {
    return LABELS.contains(argument.paramLabel());
  }

  private static CommandSpec specOf(String name) {
    CommandLine kv = Kv.commandLine(Terminal.system(), name, Kv.builtIns());
    return Objects.requireNonNull(kv.getSubcommands().get(name)).getCommandSpec();
  }
}
