package io.capstan.client.shell;

import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.output.ShellWords;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/**
 * The commands that a hint suggests. Without the failed command's {@code --server} or {@code
 * --dir}, a suggestion would act on the default cluster, which may be a different one.
 */
record SuggestedCommands(Terminal terminal, ParseResult failed) {
  private static final Pattern COMMAND = Pattern.compile("\\bkv ([a-z][a-z-]*)");
  private static final Pattern NEXT_WORD = Pattern.compile(" ([a-z][a-z-]*)");

  /** Returns the hint with the cluster's options added to each command that accepts them. */
  String forSameCluster(String hint) {
    List<String> options = Stream.of("--server", "--dir").filter(failed::hasMatchedOption).toList();
    // A hint that names one of the options is about choosing a cluster.
    if (options.isEmpty() || options.stream().anyMatch(hint::contains)) {
      return hint;
    }
    var result = new StringBuilder();
    int copied = 0;
    Matcher first = COMMAND.matcher(hint);
    while (first.find(copied)) {
      CommandLine command = Kv.commandLine(terminal, first.group(1));
      Matcher word = NEXT_WORD.matcher(hint);
      int end = first.start() + "kv".length();
      while (word.region(end, hint.length()).lookingAt()) {
        CommandLine next = command.getSubcommands().get(word.group(1));
        if (next == null) {
          break;
        }
        command = next;
        end = word.end();
      }
      result.append(hint, copied, end);
      if (!hint.startsWith(" --help", end)) {
        result.append(acceptedBy(command, options));
      }
      copied = end;
    }
    return result.append(hint, copied, hint.length()).toString();
  }

  private String acceptedBy(CommandLine command, List<String> options) {
    return options.stream()
        .filter(option -> command.getCommandSpec().findOption(option) != null)
        .map(option -> " " + option + " " + ShellWords.quoted(valueOf(option)))
        .collect(joining());
  }

  private String valueOf(String option) {
    return failed.matchedOption(option).originalStringValues().get(0);
  }
}
