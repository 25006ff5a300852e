package io.capstan.client.shell;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.IHelpSectionRenderer;

/** The commands of {@code kv --help}, grouped by purpose. Unlisted commands come last. */
final class CommandList implements IHelpSectionRenderer {
  private static final List<Group> GROUPS =
      List.of(
          new Group("Local cluster", "up down status logs region demo"),
          new Group("One node in the foreground", "server"),
          new Group("Rows", "get put del scan watch outcome"),
          new Group("Atomic changes", "cas incr touch getset getdel"),
          new Group("Transactions", "begin commit rollback"),
          new Group("CRDTs", "set map"),
          new Group("Files", "load export"),
          new Group("Keyspaces", "keyspace index consumer"),
          new Group("Inspection", "doctor conflicts staleness explain"),
          new Group("Membership, shards, maintenance and repair", "admin backup"),
          new Group("Security", "user cert"),
          new Group("Capacity", "bench plan"),
          new Group("Testing", "jepsen sim lab"),
          new Group("This shell", "use level session receipt timing history clear exit quit"));

  private record Group(String heading, String names) {}

  private record Line(String names, String description) {}

  @Override
  public String render(Help help) {
    Map<String, Line> left = lines(help);
    int width = left.values().stream().mapToInt(line -> line.names().length()).max().orElse(0) + 4;
    StringBuilder text = new StringBuilder();
    for (Group group : GROUPS) {
      List<Line> lines =
          Stream.of(group.names().split(" ")).filter(left::containsKey).map(left::remove).toList();
      text.append(section(help, group.heading(), lines, width));
    }
    return text + section(help, "Other", List.copyOf(left.values()), width);
  }

  /** Returns the visible commands by name. */
  private static Map<String, Line> lines(Help help) {
    Map<String, Line> lines = new LinkedHashMap<>();
    help.subcommands()
        .forEach((names, command) -> {
          var usage = command.commandSpec().usageMessage();
          String summary =
              Stream.of(usage.header(), usage.description())
                  .flatMap(Stream::of)
                  .findFirst()
                  .orElse("");
          lines.put(names.split(",", -1)[0], new Line(names, summary));
        });
    if (lines.containsKey("shell")) { // the launcher's commands, which the shell lacks
      lines.put("server", new Line("server", "Runs one node, as under systemd."));
      lines.put(
          "archive",
          new Line(
              "archive", "Writes a class-data archive, so that nodes and commands start faster."));
    }
    return lines;
  }

  private static String section(Help help, String heading, List<Line> lines, int width) {
    if (lines.isEmpty()) {
      return "";
    }
    TextTable table =
        TextTable.forColumns(
            help.colorScheme(),
            new Column(width, 2, Column.Overflow.SPAN),
            new Column(help.commandSpec().usageMessage().width() - width, 0, Column.Overflow.WRAP));
    lines.forEach(line -> table.addRowValues("@|bold " + line.names() + "|@", line.description()));
    return help.createHeading("%n" + heading + ":%n") + table;
  }
}
