package io.capstan.jepsen.demo;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv demo} command, which demonstrates the CAP trade-off on a temporary cluster. */
@Command(
    name = "demo",
    description = "Shows how each consistency level behaves while the leader is partitioned away.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:all results matched docs/guarantees.md",
      "2:invalid command line",
      "3:an expected result was not observed",
      "5:the demo cluster is unavailable",
    },
    footer = {
      "%nExamples:",
      "  kv demo                  takes about a minute",
      "  kv demo --no-partition   cuts no links, so the demo must fail",
      "  kv demo --console        cut links yourself from a browser; runs until Ctrl-C",
      "%nStarts three nodes in a temporary directory, cuts links between them, and cleans up on",
      "exit. Other clusters are not affected. Every response and time printed was actually"
          + " observed.",
      "Only the report of the last act is kept, in --out."
    })
final class DemoCommand implements Callable<Integer> {
  private static final Path RUNS = Path.of("jepsen-runs");
  private static final int NODES_MIN = 3;

  /** The maximum replication factor. */
  private static final int NODES_MAX = 7;

  @Option(
      names = "--no-partition",
      description = "Cuts no links, to verify that the demo detects this.")
  private boolean noPartition;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "Directory for the report of the last act. Default: jepsen-runs.")
  private @Nullable Path out;

  @Option(names = "--json", description = "Prints one JSON object for each observation.")
  private boolean json;

  @Option(
      names = "--console",
      description =
          "Keeps the cluster running instead, so you can isolate nodes and put and get rows on both"
              + " sides from a browser.")
  private boolean console;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Number of nodes for --console, from 3 to 7. Default: 3.")
  private @Nullable Integer nodes;

  private final Terminal terminal;

  DemoCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (console && (json || noPartition || out != null)) {
      throw CommandFailed.usage(
          "--json, --no-partition and --out cannot be used with --console", "omit them");
    }
    if (!console && nodes != null) {
      throw CommandFailed.usage(
          "--nodes requires --console: the demo has three nodes", "omit --nodes or add --console");
    }
    return console ? runInteractive(nodes == null ? NODES_MIN : nodes) : runDemo();
  }

  private int runInteractive(int count) {
    if (count < NODES_MIN || count > NODES_MAX) {
      throw CommandFailed.usage(
          "--nodes %d is not between %d and %d".formatted(count, NODES_MIN, NODES_MAX),
          "omit it to use three nodes");
    }
    try {
      new InteractiveCluster(terminal, count).run();
      return Exit.OK.code();
    } catch (IOException e) {
      throw CommandFailed.unavailable("cannot start the cluster: " + e, "see: kv doctor");
    }
  }

  private int runDemo() {
    var narrator = new Narrator(terminal, json);
    try {
      tour(narrator);
      if (!narrator.isContradicted()) {
        new Card(terminal, narrator, out == null ? RUNS : out).show();
      }
      return narrator.close().code();
    } catch (IOException e) {
      throw CommandFailed.usage("cannot write: " + e, "specify another --out, or free disk space");
    }
  }

  private void tour(Narrator narrator) throws IOException {
    narrator.note("Starting three nodes in a temporary directory, with links that can be cut.");
    try (DemoCluster cluster = DemoCluster.start(terminal);
        Tour tour = new Tour(cluster, narrator, !noPartition)) {
      narrator.note("The nodes are ready, in " + cluster.directory() + ".");
      tour.run();
    }
    narrator.table();
  }
}
