package io.capstan.jepsen.demo;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.local.RegionLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv demo} command, which demonstrates the PACELC trade-offs on a temporary cluster. */
@Command(
    name = "demo",
    description = "Measures the latency, staleness and behavior in a partition of each level.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:all results matched docs/guide/guarantees.md",
      "2:invalid command line",
      "3:an expected result was not observed",
      "5:the demo cluster is unavailable",
    },
    footer = {
      "%nExamples:",
      "  kv demo                  takes about a minute",
      "  kv demo --check          also checks a short run under load, and writes a report",
      "  kv demo --latency        only the latency from each region, measured for longer",
      "  kv demo --no-partition   cuts no links, so the demo must fail",
      "  kv demo --console        cut links yourself from a browser; runs until Ctrl-C",
      "%nStarts three nodes in a temporary directory, delays and cuts the links between them, and",
      "cleans up on exit. Other clusters are not affected. Every response and time printed was",
      "actually observed. Only the report of --check is kept."
    })
final class DemoCommand implements Callable<Integer> {
  private static final Path RUNS = Path.of("jepsen-runs");
  private static final Duration WARM_UP = Duration.ofSeconds(6);
  private static final Duration LENGTH = Duration.ofSeconds(15);
  private static final Duration LATENCY_PHASE = Duration.ofSeconds(30);
  private static final int NODES_MIN = 3;

  /** The maximum replication factor. */
  private static final int NODES_MAX = 7;

  @Option(
      names = "--no-partition",
      description = "Cuts no links, to verify that the demo detects this.")
  private boolean noPartition;

  @Option(
      names = "--check",
      description = "Also runs a short kv jepsen run, which checks the guarantees under load.")
  private boolean check;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "Directory for the report; implies --check. Default: jepsen-runs.")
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

  @Option(
      names = "--latency",
      description = "Only measures the latency from each region, for 30 s after a warm-up of 30 s.")
  private boolean latency;

  @Option(
      names = "--regions",
      paramLabel = "NAME[=NODES],...",
      description = "The regions for --latency, as in kv up. Default: eu,us,ap.")
  private @Nullable String regions;

  private final Terminal terminal;

  DemoCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (console && (json || noPartition || check || out != null)) {
      throw CommandFailed.usage(
          "--json, --no-partition, --check and --out cannot be used with --console", "omit them");
    }
    if (!console && nodes != null) {
      throw CommandFailed.usage(
          "--nodes requires --console: the demo has three nodes", "omit --nodes or add --console");
    }
    if (latency && (console || noPartition || check || out != null)) {
      throw CommandFailed.usage(
          "--console, --no-partition, --check and --out cannot be used with --latency",
          "omit them");
    }
    if (!latency && regions != null) {
      throw CommandFailed.usage(
          "--regions requires --latency: the demo has one node in each of eu, us and ap",
          "omit --regions or add --latency");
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
      if ((check || out != null) && !narrator.isContradicted()) {
        new Card(narrator, out == null ? RUNS : out).show();
      }
      return narrator.close().code();
    } catch (IOException e) {
      throw CommandFailed.usage("cannot write: " + e, "specify another --out, or free disk space");
    }
  }

  private RegionLayout layout() {
    RegionLayout layout = regions == null ? Regions.LAYOUT : RegionLayout.parseOption(regions);
    if (layout.regions().size() < 2 || layout.nodeCount() < NODES_MIN) {
      throw CommandFailed.usage(
          "--regions needs at least two regions and three nodes", "try: --regions eu=2,us");
    }
    return layout;
  }

  private void tour(Narrator narrator) throws IOException {
    RegionLayout layout = layout();
    narrator.note(
        "Starting %d nodes in %d regions, with round trips of %s."
            .formatted(layout.nodeCount(), layout.regions().size(), Regions.roundTrips(layout)));
    narrator.note(
        "The keyspace accounts has mode STRONG, and the keyspace carts has mode EVENTUAL.");
    try (DemoCluster cluster = DemoCluster.startInRegions(terminal, layout)) {
      narrator.begin(1, "All regions are connected");
      try (var benchmark = new Benchmark(cluster)) {
        benchmark.run(
            narrator, latency ? LATENCY_PHASE : WARM_UP, latency ? LATENCY_PHASE : LENGTH);
      }
      if (!latency && !narrator.isContradicted()) {
        try (Tour tour = new Tour(cluster, narrator, !noPartition)) {
          tour.run();
        }
      }
    }
  }
}
