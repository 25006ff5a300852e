package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv region} commands, which control the simulated regions of a local cluster. */
@Command(
    name = "region",
    description = "Lists, cuts off and reconnects the regions of kv up --regions.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {"%nExamples:", "  kv region list", "  kv region cut ap", "  kv region heal"})
public final class RegionCommand extends CommandGroup {
  private RegionCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new RegionCommand())
        .addSubcommand(new ListRegions(terminal))
        .addSubcommand(new Cut(terminal))
        .addSubcommand(new Heal(terminal));
  }

  /** A subcommand, which ends by printing the state of all regions. */
  private abstract static class Subcommand implements Callable<Integer> {
    @Mixin private DirectoryFlag flag = new DirectoryFlag();

    @Option(names = "--json", description = "Prints one JSON object.")
    private boolean json;

    private final Terminal terminal;

    Subcommand(Terminal terminal) {
      this.terminal = terminal;
    }

    /** Checks the names, and edits the set of regions that are cut off. */
    final int change(List<String> named, Consumer<Set<String>> edit) throws IOException {
      ClusterDirectory directory = flag.choose(terminal);
      named.forEach(cluster()::requireRegion);
      try (var unused = directory.lock().acquiredBy()) {
        var network = new RegionNetwork(directory);
        Set<String> cut = new TreeSet<>(network.cut());
        edit.accept(cut);
        network.setCut(cut);
      }
      return show(false);
    }

    final int show(boolean withHints) {
      var table = RegionTable.of(cluster(), new RegionNetwork(flag.choose(terminal)));
      if (json) {
        JsonWriter.print(terminal.out(), table::writeTo);
      } else {
        table.print(terminal.out());
        if (withHints && table.running()) {
          terminal.out().println();
          table.printHints(terminal.out());
        }
      }
      return Exit.OK.code();
    }

    private LocalCluster cluster() {
      LocalCluster cluster = flag.choose(terminal).require();
      if (cluster.regions().isEmpty()) {
        throw CommandFailed.usage(
            "this cluster has no simulated regions",
            "create one that has: kv up --regions eu,us,ap --dir OTHER");
      }
      return cluster;
    }
  }

  @Command(
      name = "list",
      description = "Shows the regions, their round trips, and how to connect from each.",
      footer = {"%nExamples:", "  kv region list", "  kv region list --json"})
  private static final class ListRegions extends Subcommand {
    ListRegions(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      return show(true);
    }
  }

  @Command(
      name = "cut",
      description = "Silently stops all traffic between a region and the others.",
      footer = {
        "%nExamples:",
        "  kv region cut ap",
        "%nThe region's nodes and clients still reach each other. A cut lasts until kv region heal or",
        "kv down. Without --region, kv reaches all nodes regardless of cuts."
      })
  private static final class Cut extends Subcommand {
    @Parameters(
        paramLabel = "REGION",
        arity = "1..*",
        split = ",",
        description = "The regions to isolate.")
    private List<String> regions = List.of();

    Cut(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws IOException {
      return change(regions, cut -> cut.addAll(regions));
    }
  }

  @Command(
      name = "heal",
      description = "Reconnects regions that were cut off.",
      footer = {"%nExamples:", "  kv region heal", "  kv region heal ap"})
  private static final class Heal extends Subcommand {
    @Parameters(
        paramLabel = "REGION",
        arity = "0..*",
        split = ",",
        description = "The regions; default: all.")
    private List<String> regions = List.of();

    Heal(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws IOException {
      return change(
          regions, cut -> cut.removeIf(name -> regions.isEmpty() || regions.contains(name)));
    }
  }
}
