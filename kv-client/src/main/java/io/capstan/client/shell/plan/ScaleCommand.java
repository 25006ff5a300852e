package io.capstan.client.shell.plan;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.Token;
import io.capstan.util.JsonWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv plan scale} command, which simulates a cluster as it grows or shrinks. */
@Command(
    name = "scale",
    description = {
      "Computes the shards, leaders, data moved and metadata size as a cluster grows.",
      "",
      "Starts with one shard, and rebalances at each size with the cluster's placement algorithms. Contacts no cluster."
    },
    footer = {
      "%nExamples:",
      "  kv plan scale",
      "  kv plan scale --from 1 --nodes 6,7,3",
      "  kv plan scale --replicas 5 --zones 5 --json"
    })
final class ScaleCommand implements Callable<Integer> {
  private static final int NODES_MAX = 2_000;
  private static final int SIZES_MAX = 20;
  private static final int REPLICAS_MAX = 7;

  @Option(
      names = "--from",
      paramLabel = "N",
      defaultValue = "3",
      description = "Initial number of nodes; default: ${DEFAULT-VALUE}.")
  private int from;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      split = ",",
      defaultValue = "10,100,1000",
      description = "Successive numbers of nodes; default: ${DEFAULT-VALUE}.")
  private List<Integer> sizes = List.of();

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description = "Replication factor; default: ${DEFAULT-VALUE}.")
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

  @Option(names = "--json", description = "Prints JSON, one object per size.")
  private boolean json;

  private final Terminal terminal;

  ScaleCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    requireRange("--from", from, NODES_MAX);
    requireRange("the number of sizes in --nodes", sizes.size(), SIZES_MAX);
    sizes.forEach(nodes -> requireRange("--nodes", nodes, NODES_MAX));
    requireRange("--replicas", replicas, REPLICAS_MAX);
    requireRange("--regions", regions, Sites.REGIONS_MAX);
    requireRange("--zones", zones, NODES_MAX);
    List<ScalePlan> plans =
        new ArrayList<>(List.of(ScalePlan.formed(from, new Sites(regions, zones), replicas)));
    sizes.forEach(nodes -> plans.add(plans.get(plans.size() - 1).resizedTo(nodes)));
    if (json) {
      plans.forEach(plan -> JsonWriter.print(terminal.out(), to -> write(plan, to)));
    } else {
      print(plans);
      printLimits();
    }
    return Exit.OK.code();
  }

  private static void requireRange(String option, int value, int max) {
    CommandFailed.requireRange(option, value, 1, max, "see: kv plan scale --help");
  }

  private void print(List<ScalePlan> plans) {
    Table table =
        new Table("NODES", "SHARDS", "LEADERS", "STRONG", "MOVED", "EVENTUAL", "MOVED", "METADATA");
    for (ScalePlan plan : plans) {
      table.row(
          plan.metadata().getNodesCount(),
          plan.metadata().getShardsCount(),
          text(plan.leaders()),
          text(plan.strongReplicas()),
          String.format(Locale.ROOT, "%.0f%%", plan.strongPercent()),
          text(plan.eventualReplicas()),
          String.format(Locale.ROOT, "%.0f%%", plan.eventualPercent()),
          ByteSizes.text(plan.metadata().getSerializedSize()));
    }
    table.print(terminal.out());
    terminal.out().println();
    terminal.out().println("N x M: N nodes have leaders or replicas, at most M each.");
    terminal.out().println("MOVED: the least share of stored data copied since the previous row.");
  }

  private static String text(ScalePlan.Spread spread) {
    return spread.nodes() + " x " + spread.most();
  }

  private void printLimits() {
    printLimit(ShardLayout.SHARDS_MAX, "lead no shard");
    printLimit(ShardLayout.SHARDS_MAX * replicas, "hold no STRONG data");
    printLimit(Token.SLICES * regions * replicas, "hold no EVENTUAL data");
  }

  private void printLimit(int nodes, String effect) {
    if (Collections.max(sizes) > nodes) {
      terminal.out().println("Beyond %d nodes, additional nodes %s.".formatted(nodes, effect));
    }
  }

  private static void write(ScalePlan plan, JsonWriter to) {
    to.field("nodes", plan.metadata().getNodesCount())
        .field("shards", plan.metadata().getShardsCount())
        .field("migrations", plan.migrations());
    write("leaders", plan.leaders(), to);
    write("strong_replicas", plan.strongReplicas(), to);
    write("eventual_replicas", plan.eventualReplicas(), to);
    to.field("strong_moved_percent", plan.strongPercent())
        .field("eventual_moved_percent", plan.eventualPercent())
        .field("metadata_bytes", plan.metadata().getSerializedSize());
  }

  private static void write(String name, ScalePlan.Spread spread, JsonWriter to) {
    to.object(name, object -> object.field("nodes", spread.nodes()).field("most", spread.most()));
  }
}
