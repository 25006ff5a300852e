package io.capstan.client.shell.plan;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv plan capacity} command, which estimates the node count for a load. */
@Command(
    name = "capacity",
    description = {
      "Estimates the number of nodes for a load, the number of requests in flight, and the"
          + " availability of rows.",
      "",
      "The estimate scales a measured throughput at its measured latency, so measure at a latency",
      "within the target: more requests in flight raise both throughput and latency. On a single",
      "machine the nodes and the client share the CPUs; nodes on dedicated machines reach a higher",
      "throughput."
    },
    footer = {
      "%nExamples:",
      "  kv bench --json >bench.json",
      "  kv plan capacity --rate 10000 --p95 200ms --measured bench.json",
      "  kv plan capacity --rate 100000 --node-rate 4000 --node-availability 99.5"
    })
final class CapacityCommand implements Callable<Integer> {
  private static final String HELP = "see: kv plan capacity --help";
  private static final int REPLICAS_MAX = 9;
  private static final int NODES_MAX = 10_000;
  private static final int RATE_MAX = 1_000_000_000;

  @Option(
      names = "--rate",
      required = true,
      paramLabel = "N",
      description = "Peak requests per second.")
  private int rate;

  @ArgGroup(multiplicity = "1")
  private Source source = new Source();

  @ArgGroup private @Nullable Target target;

  @Option(
      names = "--measured-nodes",
      paramLabel = "N",
      defaultValue = "3",
      description = "How many nodes were measured; default: ${DEFAULT-VALUE}.")
  private int measuredNodes;

  @Option(
      names = "--use",
      paramLabel = "PERCENT",
      defaultValue = "60",
      description = "Target utilization of each node; default: ${DEFAULT-VALUE}.")
  private int use;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description = "Replicas of each row, as measured; default: ${DEFAULT-VALUE}.")
  private int replicas;

  @Option(
      names = "--node-availability",
      paramLabel = "PERCENT",
      defaultValue = "99.9",
      description = "Availability of each node; default: ${DEFAULT-VALUE}.")
  private double nodeAvailability;

  @Option(
      names = "--in-series",
      paramLabel = "PERCENT",
      split = ",",
      description =
          "Availability of other components that each request needs, such as the network.")
  private List<Double> inSeries = new ArrayList<>();

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  CapacityCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  private static final class Source {
    @Option(
        names = "--measured",
        paramLabel = "FILE",
        description = "The output of kv bench --json.")
    private @Nullable Path file;

    @Option(
        names = "--node-rate",
        paramLabel = "N",
        description = "Requests per second that one node can serve, instead of a measurement.")
    private int nodeRate;
  }

  private static final class Target {
    @Option(
        names = "--p50",
        paramLabel = "TIME",
        converter = Durations.class,
        description = "Target median latency.")
    private @Nullable Duration p50;

    @Option(
        names = "--p95",
        paramLabel = "TIME",
        converter = Durations.class,
        description = "Target latency for 95 %% of requests.")
    private @Nullable Duration p95;

    @Option(
        names = "--p99",
        paramLabel = "TIME",
        converter = Durations.class,
        description = "Target latency for 99 %% of requests.")
    private @Nullable Duration p99;

    void require(Map<String, Double> millis) {
      require("p50", p50, millis);
      require("p95", p95, millis);
      require("p99", p99, millis);
    }

    private static void require(String name, @Nullable Duration limit, Map<String, Double> millis) {
      if (limit == null) {
        return;
      }
      Double measured = millis.get(name);
      if (measured == null) {
        throw CommandFailed.usage(
            "the measurement has no " + name, "measure again: kv bench --json >bench.json");
      }
      if (measured > limit.toMillis()) {
        throw CommandFailed.usage(
            String.format(
                Locale.ROOT,
                "the measured %s of %.1f ms exceeds the target of %d ms; adding nodes does not"
                    + " reduce it",
                name,
                measured,
                limit.toMillis()),
            "measure with fewer requests in flight: kv bench --in-flight 16 --json >bench.json");
      }
    }
  }

  /** Unavailability of a row when a majority of its replicas, or any one replica, is required. */
  private record Down(double majority, double anyReplica) {}

  @Override
  public Integer call() {
    CommandFailed.requireRange("--rate", rate, 1, RATE_MAX, HELP);
    CommandFailed.requireRange("--measured-nodes", measuredNodes, 1, NODES_MAX, HELP);
    CommandFailed.requireRange("--use", use, 1, 100, HELP);
    CommandFailed.requireRange("--replicas", replicas, 1, REPLICAS_MAX, HELP);
    BenchReport measured = measurement();
    if (target != null) {
      target.require(measured.millis());
    }
    Capacity capacity = Capacity.of(rate, measured.rate() / measuredNodes, use / 100.0, replicas);
    double nodeDown = down("--node-availability", nodeAvailability);
    Down down =
        new Down(
            withSeries(Availability.fewerThan(replicas / 2 + 1, replicas, nodeDown)),
            withSeries(Availability.fewerThan(1, replicas, nodeDown)));
    if (json) {
      JsonWriter.print(terminal.out(), to -> write(measured, capacity, down, to));
    } else {
      print(measured, capacity, down);
    }
    return Exit.OK.code();
  }

  private BenchReport measurement() {
    Path file = source.file;
    if (file != null) {
      return BenchReport.read(file);
    }
    CommandFailed.requireRange("--node-rate", source.nodeRate, 1, RATE_MAX, HELP);
    if (target != null) {
      throw CommandFailed.usage(
          "a latency target requires a measurement", "use --measured instead of --node-rate");
    }
    return new BenchReport((double) source.nodeRate * measuredNodes, Map.of());
  }

  private double withSeries(double down) {
    List<Double> all = new ArrayList<>(List.of(down));
    inSeries.forEach(percent -> all.add(down("--in-series", percent)));
    return Availability.anyOf(all);
  }

  private static double down(String option, double percent) {
    if (!(percent > 0 && percent <= 100)) {
      throw CommandFailed.usage(
          option + " " + percent + " must be greater than 0 and at most 100", HELP);
    }
    return (100 - percent) / 100;
  }

  private void print(BenchReport measured, Capacity capacity, Down down) {
    Table nodes = new Table("NODES", "NEEDED FOR");
    nodes.row(
        capacity.forLoad(),
        String.format(
            Locale.ROOT,
            "%,d requests/s at %d %% of each node's capacity of %,.0f",
            rate,
            use,
            measured.rate() / measuredNodes));
    nodes.row(
        capacity.forLoss(), "the same load with one node down and the others at full capacity");
    nodes.row(capacity.replicas(), "a node for each replica");
    nodes.row(capacity.nodes(), "required");
    nodes.print(terminal.out());
    Double mean = measured.millis().get("mean");
    if (mean != null) {
      terminal
          .out()
          .printf(
              Locale.ROOT,
              "%n%,.0f requests are in flight on average: %,d per second, %.1f ms each.%n",
              Capacity.inFlight(rate, mean),
              rate,
              mean);
    }
    terminal.out().println();
    Table rows = new Table("A ROW IS REACHABLE", "AVAILABILITY", "DOWNTIME PER YEAR");
    row(rows, "by a majority of its replicas", down.majority());
    row(rows, "on any replica", down.anyReplica());
    rows.print(terminal.out());
  }

  private static void row(Table table, String what, double down) {
    // Use enough digits to distinguish the value from 100%.
    int digits = down > 0 ? (int) Math.max(2, Math.ceil(-Math.log10(down) - 1e-9) - 2) : 0;
    table.row(
        what,
        String.format(Locale.ROOT, "%." + digits + "f %%", 100 - 100 * down),
        time(Availability.secondsPerYear(down)));
  }

  private static String time(double seconds) {
    if (seconds < 120) {
      return String.format(Locale.ROOT, "%.3g s", seconds);
    }
    return seconds < 7200
        ? String.format(Locale.ROOT, "%.0f min", seconds / 60)
        : String.format(Locale.ROOT, "%.0f h", seconds / 3600);
  }

  private void write(BenchReport measured, Capacity capacity, Down down, JsonWriter to) {
    to.field("nodes", capacity.nodes())
        .field("nodes_for_load", capacity.forLoad())
        .field("nodes_for_loss", capacity.forLoss())
        .field("node_rate", measured.rate() / measuredNodes);
    Double mean = measured.millis().get("mean");
    if (mean != null) {
      to.field("in_flight", Capacity.inFlight(rate, mean));
    }
    to.field("majority_unavailable", down.majority())
        .field("any_replica_unavailable", down.anyReplica());
  }
}
