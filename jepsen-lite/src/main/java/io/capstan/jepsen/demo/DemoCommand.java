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
    description = "Shows what each level answers while the leader is cut off from the others.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:all was as docs/guarantees.md promises",
      "2:the command line is wrong",
      "3:something did not happen that should have",
      "5:the demo's cluster does not serve",
    },
    footer = {
      "%nExamples:",
      "  kv demo                  in about a minute",
      "  kv demo --no-partition   cuts no link, so that it must fail",
      "  kv demo --console        for you to cut links, from a page in your browser; until Ctrl-C",
      "%nIt starts three nodes in a temporary directory, cuts links between them, and removes all of",
      "it at its end, however it ends; other clusters are not touched. Every answer and time that it",
      "prints was observed. What stays is the report of its last act, in --out."
    })
final class DemoCommand implements Callable<Integer> {
  private static final Path RUNS = Path.of("jepsen-runs");
  private static final int NODES_MIN = 3;

  /** The maximum replication factor. */
  private static final int NODES_MAX = 7;

  @Option(
      names = "--no-partition",
      description = "Leaves all links alone, to see that the demo notices.")
  private boolean noPartition;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "Where the report of the last act goes: jepsen-runs.")
  private @Nullable Path out;

  @Option(names = "--json", description = "Prints one JSON object for each observation.")
  private boolean json;

  @Option(
      names = "--console",
      description =
          "Keeps the cluster open for a browser instead: its console cuts nodes off, and puts and"
              + " gets rows on both sides.")
  private boolean console;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "With --console, how many nodes, from 3 to 7: 3.")
  private @Nullable Integer nodes;

  private final Terminal terminal;

  DemoCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (console && (json || noPartition || out != null)) {
      throw CommandFailed.usage(
          "--json, --no-partition and --out mean nothing with --console", "leave them out");
    }
    if (!console && nodes != null) {
      throw CommandFailed.usage(
          "--nodes needs --console: the demo has three nodes", "leave it out, or add --console");
    }
    return console ? open(nodes == null ? NODES_MIN : nodes) : tell();
  }

  private int open(int count) {
    if (count < NODES_MIN || count > NODES_MAX) {
      throw CommandFailed.usage(
          "--nodes %d is not from %d to %d".formatted(count, NODES_MIN, NODES_MAX),
          "leave it out for three");
    }
    try {
      new OpenCluster(terminal, count).run();
      return Exit.OK.code();
    } catch (IOException e) {
      throw CommandFailed.unavailable("the cluster cannot be opened: " + e, "see: kv doctor");
    }
  }

  private int tell() {
    var telling = new Telling(terminal, json);
    try {
      tour(telling);
      if (!telling.isContradicted()) {
        new Card(terminal, telling, out == null ? RUNS : out).show();
      }
      return telling.close().code();
    } catch (IOException e) {
      throw CommandFailed.usage("cannot write: " + e, "give another --out, or make room");
    }
  }

  private void tour(Telling telling) throws IOException {
    telling.note("Three nodes start in a temporary directory; their links can be cut.");
    try (DemoCluster cluster = DemoCluster.start(terminal);
        Tour tour = new Tour(cluster, telling, !noPartition)) {
      telling.note("They serve, in " + cluster.directory() + ".");
      tour.run();
    }
    telling.table();
  }
}
