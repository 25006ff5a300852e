package io.capstan.jepsen.failover;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Amounts;
import io.capstan.client.shell.output.Table;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.failover.ClusterUnderLoad.Outage;
import io.capstan.jepsen.failover.ClusterUnderLoad.Write;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv lab failover} command, which measures how long writes wait for a new leader. */
@Command(
    name = "failover",
    description =
        "Measures how long writes wait when the leader is killed, or during a rolling restart.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:every write succeeded",
      "1:a write failed",
      "2:invalid command line",
      "5:the cluster is unavailable",
    },
    footer = {
      "%nExamples:",
      "  kv lab failover                 kill the leader 10 times, in about two minutes",
      "  kv lab failover --kills 50 --json",
      "  kv lab failover --rolling       stop each node with SIGTERM and restart it",
      "%nStarts three local nodes and writes 100 rows per second to a STRONG keyspace."
    })
public final class FailoverCommand implements Callable<Integer> {
  private static final int KILLS_MAX = 10_000;

  @Option(
      names = "--kills",
      paramLabel = "N",
      defaultValue = "10",
      description = "Number of times to kill the leader. Default: ${DEFAULT-VALUE}.")
  private int kills;

  @Option(names = "--rolling", description = "Performs a rolling restart with SIGTERM instead.")
  private boolean rolling;

  @Option(
      names = "--warm-up",
      converter = Amounts.InSeconds.class,
      paramLabel = "N",
      defaultValue = "20",
      description = "Seconds of writes before measuring. Default: ${DEFAULT-VALUE}.")
  private int warmUp;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  public FailoverCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException {
    requireRange("--kills", kills, 1, KILLS_MAX);
    requireRange("--warm-up", warmUp, 0, 3600);
    terminal.say("starting three nodes and warming up for %d s".formatted(warmUp));
    try (ClusterUnderLoad cluster = ClusterUnderLoad.start(Duration.ofSeconds(warmUp))) {
      return rolling ? restartAll(cluster) : killLeaders(cluster);
    }
  }

  private static void requireRange(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw CommandFailed.usage(
          "%s %d is not between %d and %d".formatted(option, value, min, max),
          "see: kv lab failover --help");
    }
  }

  private int killLeaders(ClusterUnderLoad cluster) {
    LatencySeries first =
        new LatencySeries("from the kill to the first answered write", "first_answer_millis");
    LatencySeries slowest =
        new LatencySeries("the slowest write of each kill", "slowest_write_millis");
    long failed = 0;
    for (int kill = 1; kill <= kills; kill++) {
      ServerProcess leader = cluster.leader();
      Outage outage = cluster.kill(leader);
      first.add(outage.firstNanos());
      slowest.add(outage.slowestNanos());
      failed += outage.failed();
      terminal.say(
          "kill %d of %d, %s: first response after %s ms, slowest write %s ms"
              .formatted(
                  kill,
                  kills,
                  leader.id(),
                  LatencySeries.millis(outage.firstNanos()),
                  LatencySeries.millis(outage.slowestNanos())));
    }
    return report(List.of(first, slowest), failed);
  }

  private int restartAll(ClusterUnderLoad cluster) {
    LatencySeries all = new LatencySeries("writes while all nodes were restarted", "write_millis");
    long failed = 0;
    for (ServerProcess node : List.copyOf(cluster.nodes())) {
      boolean leads = cluster.leader().equals(node);
      List<Write> writes = cluster.stop(node);
      writes.forEach(write -> all.add(write.nanos()));
      failed += ClusterUnderLoad.failed(writes);
      long slowest = writes.stream().mapToLong(Write::nanos).max().orElse(0);
      terminal.say(
          "%s%s restarted: slowest of %d writes %s ms"
              .formatted(
                  node.id(),
                  leads ? " (leader)" : "",
                  writes.size(),
                  LatencySeries.millis(slowest)));
    }
    return report(List.of(all), failed);
  }

  private int report(List<LatencySeries> measured, long failed) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> {
            for (LatencySeries each : measured) {
              each.write(fields);
            }
            fields.field("failed_writes", failed);
          });
    } else {
      Table table = LatencySeries.table();
      measured.forEach(each -> each.addTo(table));
      table.print(terminal.out());
      terminal.out().println("failed writes: " + failed);
    }
    return failed == 0 ? Exit.OK.code() : 1;
  }
}
