package io.capstan.docs;

import static io.capstan.testing.Markdown.heading;
import static io.capstan.testing.Markdown.item;
import static io.capstan.testing.Markdown.paragraph;
import static io.capstan.testing.Markdown.verbatim;
import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.testing.Markdown;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The Markdown for a command's help, without the parts that the index shows once for all. */
final class CommandPage {
  private static final List<OptionSpec> CONNECTION =
      CommandSpec.forAnnotatedObject(new ConnectionFlags()).options();

  /** A command that a description mentions, with the options that directly follow it. */
  private final Pattern mention;

  CommandPage(CommandLine kv) {
    mention = Pattern.compile(names(kv).collect(joining("|", "\\b(", ")\\b( --[a-z-]+)*")));
  }

  /** Describes a command and its subcommands. Removes the shared options from their models. */
  String of(CommandLine command, int level) {
    CommandSpec spec = command.getCommandSpec();
    boolean connects = removeSharedOptions(spec);
    Help help = new Help(spec, command.getColorScheme());
    String children = subcommands(command).map(each -> listed(each, "")).collect(joining());
    return heading(level, spec.qualifiedName())
        + paragraph(description(command))
        + verbatim(help.synopsis(0))
        + paragraph(arguments(spec.positionalParameters()) + arguments(spec.options()))
        + (connects ? "Also takes the [connection options](../kv.md#connection-options).\n\n" : "")
        + (children.isEmpty() ? "" : paragraph("Subcommands:\n\n" + children))
        + verbatim(help.footer())
        + ownExitCodes(spec)
        + subcommands(command).map(each -> of(each, 2)).collect(joining());
  }

  /** Returns list items for all subcommands at any depth, for the index. */
  String descendants(CommandLine command, String page) {
    return subcommands(command)
        .map(each -> "    " + listed(each, page) + descendants(each, page))
        .collect(joining());
  }

  String summary(CommandLine command) {
    return text(command.getCommandSpec().usageMessage().description()[0].formatted());
  }

  String connectionOptions() {
    return arguments(CONNECTION);
  }

  String exitCodes(CommandSpec spec) {
    return spec.usageMessage().exitCodeList().entrySet().stream()
        .map(code -> item("`" + code.getKey() + "`", text(code.getValue())))
        .collect(joining());
  }

  private String ownExitCodes(CommandSpec spec) {
    Map<String, String> usual = spec.root().usageMessage().exitCodeList();
    return spec.usageMessage().exitCodeList().equals(usual)
        ? ""
        : "Exit codes:\n\n" + paragraph(exitCodes(spec));
  }

  /** Removes --help, and the connection options if the command has them all, which it returns. */
  private boolean removeSharedOptions(CommandSpec spec) {
    spec.remove(spec.findOption("--help"));
    List<String> shared = CONNECTION.stream().map(this::argument).toList();
    List<OptionSpec> found =
        spec.options().stream().filter(option -> shared.contains(argument(option))).toList();
    if (found.size() < shared.size()) {
      return false;
    }
    found.forEach(spec::remove);
    return true;
  }

  /** Returns the full names of all subcommands, each before the names that are its prefixes. */
  private static Stream<String> names(CommandLine command) {
    return subcommands(command)
        .flatMap(
            each -> Stream.concat(names(each), Stream.of(each.getCommandSpec().qualifiedName())));
  }

  private String text(String help) {
    return Markdown.text(mention.matcher(help).replaceAll("`$0`"));
  }

  private static Stream<CommandLine> subcommands(CommandLine command) {
    return command.getSubcommands().values().stream()
        .distinct()
        .filter(each -> !each.getCommandSpec().usageMessage().hidden());
  }

  private String listed(CommandLine command, String page) {
    String name = command.getCommandSpec().qualifiedName();
    return item("[`%s`](%s%s)".formatted(name, page, Markdown.anchor(name)), summary(command));
  }

  private String description(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    String lines = String.join("\n", spec.usageMessage().description()).formatted();
    return Stream.of(lines.split("(?<=\\.)\n+", -1)).map(this::text).collect(joining("\n\n"))
        + Stream.of(spec.aliases()).map(" `%s` is an alias."::formatted).collect(joining());
  }

  private String arguments(List<? extends ArgSpec> arguments) {
    return arguments.stream()
        .filter(argument -> !argument.hidden())
        .map(this::argument)
        .collect(joining());
  }

  private String argument(ArgSpec argument) {
    String term = argument.paramLabel();
    if (argument instanceof OptionSpec option) {
      String value = option.arity().min() == 0 ? "[=" + term + "]" : "=" + term;
      term = String.join("`, `", option.names()) + (option.arity().max() == 0 ? "" : value);
      term = option.negatable() ? term.replace("--", "--[no-]") : term;
    }
    return item("`" + term + "`", text(String.join(" ", argument.description())));
  }
}
