package io.capstan.client.shell.plan;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv plan ring} command, which simulates rebalancing as nodes join or leave. */
@Command(
    name = "ring",
    description = {
      "Computes how evenly data is distributed, and how much moves when nodes join or leave.",
      "",
      "Uses the cluster's placement algorithm with nodes of equal weight. Contacts no cluster."
    },
    footer = {
      "%nExamples:",
      "  kv plan ring --nodes 3 --add 1",
      "  kv plan ring --nodes 6 --zones 3 --remove 1 --json",
      "  kv plan ring --nodes 1000 --slices 100000 --add 1"
    })
final class RingCommand implements Callable<Integer> {
  private static final int NODES_MAX = 2_000;
  private static final int SLICES_MAX = 200_000;
  private static final int REPLICAS_MAX = 9;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "3",
      description = "Initial number of nodes; default: ${DEFAULT-VALUE}.")
  private int nodes;

  @Option(
      names = "--add",
      paramLabel = "N",
      defaultValue = "0",
      description = "Nodes to add; default: ${DEFAULT-VALUE}.")
  private int add;

  @Option(
      names = "--remove",
      paramLabel = "N",
      defaultValue = "0",
      description = "Nodes to remove; default: ${DEFAULT-VALUE}.")
  private int remove;

  @Option(
      names = "--slices",
      paramLabel = "N",
      defaultValue = "256",
      description =
          "Number of slices (token ranges); default: ${DEFAULT-VALUE}, as in every cluster.")
  private int slices;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description = "Replicas of each slice; default: ${DEFAULT-VALUE}.")
  private int replicas;

  @Option(
      names = "--zones",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of zones, assigned to nodes round-robin; default: ${DEFAULT-VALUE}.")
  private int zones;

  @Option(
      names = "--regions",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Number of regions, each with its own zones and EVENTUAL replicas; default: ${DEFAULT-VALUE}.")
  private int regions;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  RingCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    requireRange("--nodes", nodes, 1, NODES_MAX);
    requireRange("--add", add, 0, NODES_MAX);
    requireRange("--remove", remove, 0, nodes - 1);
    requireRange("--slices", slices, 1, SLICES_MAX);
    requireRange("--replicas", replicas, 1, REPLICAS_MAX);
    requireRange("--regions", regions, 1, Sites.REGIONS_MAX);
    requireRange("--zones", zones, 1, NODES_MAX);
    RingPlan plan = RingPlan.of(nodes, new Sites(regions, zones), slices, replicas, add, remove);
    if (json) {
      JsonWriter.print(terminal.out(), to -> write(plan, to));
    } else {
      print(plan);
    }
    return Exit.OK.code();
  }

  private static void requireRange(String option, int value, int min, int max) {
    CommandFailed.requireRange(option, value, min, max, "see: kv plan ring --help");
  }

  private void print(RingPlan plan) {
    Table table = new Table("", "NODES", "REPLICAS PER NODE", "LEAST", "MOST");
    row(table, "before", plan.before());
    row(table, "after", plan.after());
    table.print(terminal.out());
    long all = (long) slices * Math.min(regions * replicas, nodes);
    terminal
        .out()
        .printf(
            Locale.ROOT,
            "%n%,d of %,d replicas move (%.2f %%). An even placement needs at least %,d moves.%n",
            plan.moved(),
            all,
            100.0 * plan.moved() / all,
            plan.leastMoved());
  }

  private static void row(Table table, String when, RingPlan.Loads loads) {
    table.row(
        when,
        loads.nodes(),
        String.format(Locale.ROOT, "%.1f", loads.mean()),
        loads.least(),
        loads.most());
  }

  private static void write(RingPlan plan, JsonWriter to) {
    write("before", plan.before(), to);
    write("after", plan.after(), to);
    to.field("moved", plan.moved()).field("least_moved", plan.leastMoved());
  }

  private static void write(String when, RingPlan.Loads loads, JsonWriter to) {
    to.object(
        when,
        object ->
            object
                .field("nodes", loads.nodes())
                .field("mean", loads.mean())
                .field("least", loads.least())
                .field("most", loads.most()));
  }
}
