package io.capstan.client.shell;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import io.capstan.client.shell.output.ShellWords;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/**
 * Adds the running command's {@code --server} or {@code --dir} to the commands that its messages
 * suggest, which would otherwise act on the default cluster. This edits finished text, because many
 * suggestions come from the server. Thread-safe.
 */
public final class SuggestedCommands {
  private static final List<String> OPTIONS = List.of("--server", "--dir");
  private static final String QUOTED = "(?<![^\\s(])(?:'[^']*'|\"[^\"]*\")";

  /** Matches quoted text, or else a command that is not merely mentioned, and its first word. */
  private static final Pattern COMMAND =
      Pattern.compile(
          QUOTED
              + "|(?<![^\\s(])(?<!\\b(?:by|another|which|that|lacks|\\d's) )"
              + "kv(?= ([a-z][a-z-]*+)(?! (?:is|has|does)\\b))");

  private static final Pattern NEXT_WORD = Pattern.compile(" ([a-z][a-z-]*)");

  /** Matches the rest of a command that chooses its own cluster, or needs none. */
  private static final Pattern OWN_OPTION =
      Pattern.compile("(?:[^;(,]|,(?! )){0,200}? --(?:server|dir|help)(?![\\w-])");

  private final Map<String, String> defaults;
  private volatile Map<String, String> values;

  /** Creates an instance for the default cluster. */
  public SuggestedCommands() {
    this(Map.of());
  }

  private SuggestedCommands(Map<String, String> defaults) {
    this.defaults = defaults;
    this.values = defaults;
  }

  /** Returns an instance for a nested command, which uses this cluster unless it names another. */
  public SuggestedCommands nested() {
    return new SuggestedCommands(values);
  }

  /** Adopts the options of the command that is about to run. */
  void adopt(ParseResult command) {
    Map<String, String> given =
        OPTIONS.stream()
            .filter(command::hasMatchedOption)
            .collect(
                toMap(
                    name -> name,
                    name -> command.matchedOption(name).originalStringValues().get(0)));
    values = given.isEmpty() ? defaults : given;
  }

  /**
   * Returns the text with the options added to each command that accepts them.
   *
   * @param parsers returns the parser of {@code kv} for a first word
   */
  String complete(String text, Function<String, CommandLine> parsers) {
    if (values.isEmpty()) {
      return text;
    }
    var result = new StringBuilder();
    int copied = 0;
    for (Matcher kv = COMMAND.matcher(text); kv.find(); ) {
      if (kv.group(1) == null || kv.start() < copied) {
        continue;
      }
      CommandLine command = parsers.apply(kv.group(1));
      int end = kv.end();
      for (Matcher word = NEXT_WORD.matcher(text); word.region(end, text.length()).lookingAt(); ) {
        CommandLine next = command.getSubcommands().get(word.group(1));
        if (next == null) {
          break;
        }
        command = next;
        end = word.end();
      }
      if (!OWN_OPTION.matcher(text).region(end, text.length()).lookingAt()) {
        result.append(text, copied, end).append(acceptedBy(command));
        copied = end;
      }
    }
    return result.append(text, copied, text.length()).toString();
  }

  private String acceptedBy(CommandLine command) {
    return values.entrySet().stream()
        .filter(option -> command.getCommandSpec().findOption(option.getKey()) != null)
        .map(option -> " " + option.getKey() + " " + ShellWords.quoted(option.getValue()))
        .sorted()
        .collect(joining());
  }
}
