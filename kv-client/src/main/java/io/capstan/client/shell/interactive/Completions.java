package io.capstan.client.shell.interactive;

import io.capstan.client.routing.ClusterView;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Tab completion of commands, options and values, including keyspace and node names. */
record Completions(CommandLine root, Supplier<Optional<ClusterView>> view) {
  private static final Set<String> TAKE_A_COMMAND = Set.of("help", "explain");

  /** A whole word to offer, with a possibly empty description. If complete, a space follows. */
  record Candidate(String text, String description, boolean complete) {
    private static Candidate of(String text) {
      return new Candidate(text, "", !text.endsWith(":"));
    }
  }

  /**
   * Returns the candidates for the word being typed.
   *
   * @param before the preceding words
   * @param prefix the typed prefix of the word, used only to decide whether to offer options
   */
  List<Candidate> after(List<String> before, String prefix) {
    List<String> words = Shell.withoutKv(before);
    while (!words.isEmpty() && TAKE_A_COMMAND.contains(words.get(0))) {
      words = words.subList(1, words.size());
    }
    CommandSpec command = root.getCommandSpec();
    int next = 0;
    for (CommandLine sub = sub(command, words, 0); sub != null; sub = sub(command, words, next)) {
      command = sub.getCommandSpec();
      next++;
    }
    List<String> arguments = words.subList(next, words.size());
    if (!command.subcommands().isEmpty()) {
      return arguments.isEmpty() ? subcommands(command) : List.of();
    }
    return arguments(command, arguments, prefix);
  }

  private static @Nullable CommandLine sub(CommandSpec command, List<String> words, int next) {
    return next < words.size() ? command.subcommands().get(words.get(next)) : null;
  }

  private static List<Candidate> subcommands(CommandSpec command) {
    List<Candidate> candidates = new ArrayList<>();
    command
        .subcommands()
        .forEach((name, sub) -> {
          if (!sub.getCommandSpec().usageMessage().hidden()) {
            candidates.add(new Candidate(name, description(sub), true));
          }
        });
    return candidates;
  }

  private static String description(CommandLine command) {
    String[] lines = command.getCommandSpec().usageMessage().description();
    return lines.length == 0 ? "" : lines[0];
  }

  private List<Candidate> arguments(CommandSpec command, List<String> before, String prefix) {
    if (!before.isEmpty()) {
      OptionSpec option = command.findOption(before.get(before.size() - 1));
      if (option != null && option.arity().max() > 0) {
        return values(command, option, before);
      }
    }
    if (prefix.startsWith("-")) {
      return flags(command);
    }
    int position = positionals(command, before);
    return command.positionalParameters().stream()
        .filter(parameter -> parameter.index().contains(position))
        .flatMap(parameter -> values(command, parameter, before).stream())
        .toList();
  }

  private static List<Candidate> flags(CommandSpec command) {
    return command.options().stream()
        .filter(option -> !option.hidden())
        .map(option ->
            new Candidate(
                option.longestName(),
                option.description().length == 0 ? "" : option.description()[0],
                true))
        .toList();
  }

  /** Counts the words that are neither options nor option values. */
  private static int positionals(CommandSpec command, List<String> words) {
    int count = 0;
    for (int i = 0; i < words.size(); i++) {
      OptionSpec option = command.findOption(words.get(i));
      if (option != null) {
        i += option.arity().max() > 0 ? 1 : 0;
      } else {
        count++;
      }
    }
    return count;
  }

  private List<Candidate> values(CommandSpec command, ArgSpec argument, List<String> before) {
    if (argument.completionCandidates() != null) {
      return StreamSupport.stream(argument.completionCandidates().spliterator(), false)
          .map(Candidate::of)
          .toList();
    }
    if (isKeyspace(command, argument)) {
      return names(cluster -> cluster.keyspaces().stream().map(Keyspace::getName).toList());
    }
    if (argument.paramLabel().equals("INDEX")) {
      return names(cluster -> indexNames(cluster, before));
    }
    if (argument.paramLabel().equals("REGION")) {
      return names(ClusterView::regions);
    }
    if (argument.paramLabel().equals("ID") || argument.paramLabel().equals("NODE")) {
      return names(cluster -> cluster.nodes().stream().map(Node::getId).toList());
    }
    return List.of();
  }

  /** Returns the indexes of the keyspace that the preceding words name. */
  private static List<String> indexNames(ClusterView cluster, List<String> before) {
    return before.stream()
        .flatMap(word -> cluster.keyspace(word).stream())
        .flatMap(keyspace -> keyspace.getIndexes().getIndexesList().stream())
        .map(IndexDefinition::getName)
        .toList();
  }

  private static boolean isKeyspace(CommandSpec command, ArgSpec argument) {
    if (argument instanceof OptionSpec option) {
      return option.longestName().equals("--keyspace");
    }
    boolean ofKeyspaceCommand =
        command.parent() != null
            && command.parent().name().equals("keyspace")
            && !command.name().equals("create")
            && !argument.paramLabel().equals("NEW");
    return ofKeyspaceCommand || argument.paramLabel().equals("KEYSPACE");
  }

  private List<Candidate> names(Function<ClusterView, List<String>> of) {
    return view.get().map(of).orElse(List.of()).stream().map(Candidate::of).toList();
  }
}
