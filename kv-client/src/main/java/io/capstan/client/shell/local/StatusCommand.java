package io.capstan.client.shell.local;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.Recoveries;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.ShardUsages;
import io.capstan.runtime.Clocks;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.ShardUsage;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv status} command, which shows the state of each node of a local cluster. */
@Command(
    name = "status",
    description = "Shows the status of each node of the cluster on this machine.",
    footer = {
      "%nExamples:",
      "  kv status",
      "  kv status --json",
      "%nExits with 0 when every member of the cluster is ready, with 5 otherwise."
    })
public final class StatusCommand implements Callable<Integer> {
  private static final double MEBIBYTE = 1 << 20;
  private static final double GIBIBYTE = 1 << 30;

  @Mixin private DirectoryFlag flag = new DirectoryFlag();

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "5s",
      description = "How long to wait for a node's answer: ${DEFAULT-VALUE}.")
  private Duration timeout = NodeProbe.DEFAULT_TIMEOUT;

  private final Terminal terminal;

  public StatusCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /** A node's process and reported status. {@code member} is false if it is known to be removed. */
  record NodeLine(
      LocalNode node,
      Optional<ProcessHandle> process,
      Optional<GetNodeStatusResponse> status,
      boolean member) {
    NodeLine unanswered() {
      return new NodeLine(node, process, Optional.empty(), member);
    }

    NodeLine notMember() {
      return new NodeLine(node, process, status, false);
    }

    boolean isDown() {
      return process.isEmpty() && status.isEmpty();
    }

    boolean ready() {
      return status.map(GetNodeStatusResponse::getReady).orElse(false);
    }

    String state() {
      if (ready()) {
        return "ready";
      }
      return status
          .map(s -> "not ready: " + s.getNotReadyBecause())
          .orElseGet(this::unresponsiveState);
    }

    private String unresponsiveState() {
      return process
          .map(p -> NodeProcess.hangs(p).map(NodeProcess.Hang::text).orElse("does not answer"))
          .orElse(member ? "down" : "down, and no member of the cluster");
    }

    /** Returns the shards that the node reports it leads. */
    List<ShardStatus> led() {
      return shards().stream().filter(shard -> shard.getLeader().equals(node.id())).toList();
    }

    List<ShardStatus> shards() {
      return status.map(GetNodeStatusResponse::getShardsList).orElse(List.of());
    }
  }

  @Override
  public Integer call() {
    ClusterDirectory directory = flag.choose(terminal);
    LocalCluster cluster = directory.require();
    List<NodeLine> lines = lines(directory, cluster);
    if (json) {
      JsonWriter.print(terminal.out(), fields -> writeJson(fields, cluster, lines));
    } else {
      printTable(lines);
    }
    if (directory.administrator().isPresent()) {
      printHandshakeFailures(directory, lines);
    }
    lines.stream()
        .flatMap(line -> line.status().stream())
        .flatMap(status -> status.getRecoveriesList().stream())
        .distinct()
        .forEach(recovery -> terminal.warn(Recoveries.text(recovery)));
    boolean allReady = lines.stream().filter(NodeLine::member).allMatch(NodeLine::ready);
    return (allReady ? Exit.OK : Exit.UNAVAILABLE).code();
  }

  private List<NodeLine> lines(ClusterDirectory directory, LocalCluster cluster) {
    try (var channels = directory.channels()) {
      var probe = new NodeProbe(channels, timeout);
      var responses = cluster.nodes().stream().map(node -> probe.status(node.address())).toList();
      List<NodeLine> lines =
          IntStream.range(0, responses.size())
              .mapToObj(i -> line(directory, cluster.nodes().get(i), responses.get(i).get()))
              .map(line -> isOtherCluster(cluster, line, probe) ? line.unanswered() : line)
              .toList();
      List<LocalNode> down = lines.stream().filter(NodeLine::isDown).map(NodeLine::node).toList();
      Set<LocalNode> removed = new RemovedNodes(directory, cluster, probe).among(down);
      return lines.stream()
          .map(line -> removed.contains(line.node()) ? line.notMember() : line)
          .toList();
    }
  }

  /** Returns true if the node has no process and another cluster is answering on its port. */
  private static boolean isOtherCluster(LocalCluster cluster, NodeLine line, NodeProbe probe) {
    return line.process().isEmpty()
        && line.status().isPresent()
        && probe
            .cluster(line.node().address())
            .get()
            .filter(answer -> !answer.getClusterId().equals(cluster.clusterId()))
            .isPresent();
  }

  private static NodeLine line(
      ClusterDirectory directory, LocalNode node, Optional<GetNodeStatusResponse> status) {
    return new NodeLine(node, NodeProcess.find(directory, node), status, true);
  }

  private void printTable(List<NodeLine> lines) {
    var table =
        new Table(
            "NODE",
            "ADDRESS",
            "PID",
            "LEADS",
            "APPLIED (SHARD:INDEX)",
            "LOG",
            "DISK FREE",
            "STATE");
    for (NodeLine line : lines) {
      table.row(
          line.node().id(),
          line.node().address(),
          line.process().map(process -> Long.toString(process.pid())).orElse("-"),
          shown(line.led(), shard -> Integer.toString(shard.getShard())),
          shown(line.shards(), shard -> shard.getShard() + ":" + shard.getAppliedIndex()),
          line.status().map(StatusCommand::logSize).orElse("-"),
          line.status().map(StatusCommand::diskFree).orElse("-"),
          line.state());
    }
    table.print(terminal.out());
    var statuses = lines.stream().flatMap(line -> line.status().stream()).toList();
    printShards(ShardUsages.of(statuses));
    CertificateStatus.expiries(statuses, Clocks.system().instant())
        .forEach(terminal.out()::println);
    lines.forEach(this::printFailures);
  }

  private void printShards(Map<Integer, ShardUsage> shards) {
    if (shards.isEmpty()) {
      return;
    }
    var table = new Table("SHARD", "SIZE", "REQUESTS/S");
    shards.forEach(
        (id, usage) ->
            table.row(
                id, ByteSizes.text(usage.getLiveBytes()), Math.round(usage.getRequestRate())));
    terminal.out().println();
    table.print(terminal.out());
  }

  private void printHandshakeFailures(ClusterDirectory directory, List<NodeLine> lines) {
    try (var channels = directory.channels()) {
      for (NodeLine line : lines) {
        if (line.process().isPresent() && line.status().isEmpty()) {
          CertificateStatus.handshakeFailure(channels, line.node().address())
              .ifPresent(cause -> terminal.warn(line.node().id() + ": " + cause));
        }
      }
    }
  }

  private void printFailures(NodeLine line) {
    for (ShardStatus shard : line.shards()) {
      if (!shard.getFailure().isEmpty()) {
        terminal.warn(
            line.node().id()
                + ": its replica of shard "
                + shard.getShard()
                + " stopped: "
                + shard.getFailure());
      }
    }
  }

  private static String shown(List<ShardStatus> shards, Function<ShardStatus, String> cell) {
    return shards.isEmpty() ? "-" : shards.stream().map(cell).collect(Collectors.joining(" "));
  }

  private static String logSize(GetNodeStatusResponse status) {
    long bytes = status.getShardsList().stream().mapToLong(ShardStatus::getLogBytes).sum();
    return String.format(Locale.ROOT, "%.0f MiB", bytes / MEBIBYTE);
  }

  private static String diskFree(GetNodeStatusResponse status) {
    double percent = 100.0 * status.getDiskFreeBytes() / Math.max(1, status.getDiskTotalBytes());
    String refused = status.getWritesRefusedForDisk() ? " WRITES REFUSED" : "";
    refused += status.getDiskStalled() ? " STALLED" : "";
    return String.format(
        Locale.ROOT,
        "%.1f GiB (%.0f %%)%s",
        status.getDiskFreeBytes() / GIBIBYTE,
        percent,
        refused);
  }

  private static void writeJson(JsonWriter json, LocalCluster cluster, List<NodeLine> lines) {
    json.field("cluster_id", cluster.clusterId()).objects("nodes", lines, StatusCommand::writeNode);
  }

  private static void writeNode(JsonWriter json, NodeLine line) {
    json.field("node", line.node().id())
        .field("address", line.node().address())
        .field("up", line.process().isPresent());
    if (line.process().isPresent()) {
      json.field("pid", line.process().get().pid());
    }
    json.field("ready", line.ready()).field("member", line.member()).field("state", line.state());
    if (line.status().isPresent()) {
      json.field("disk_free_bytes", line.status().get().getDiskFreeBytes())
          .field("disk_total_bytes", line.status().get().getDiskTotalBytes());
      long expires = line.status().get().getCertificateExpiresMillis();
      if (expires != 0) {
        json.field("certificate_expires_millis", expires);
      }
    }
    json.objects("shards", line.shards(), StatusCommand::writeShard);
  }

  private static void writeShard(JsonWriter json, ShardStatus shard) {
    json.field("shard", shard.getShard())
        .field("leader", shard.getLeader())
        .field("term", shard.getTerm())
        .field("committed_index", shard.getCommittedIndex())
        .field("applied_index", shard.getAppliedIndex())
        .field("log_bytes", shard.getLogBytes());
    ShardUsage usage = ShardUsages.of(shard);
    json.field("live_bytes", usage.getLiveBytes())
        .field("requests_per_second", Math.round(usage.getRequestRate()));
    if (shard.hasCopiedBytes()) {
      json.field("copied_bytes", shard.getCopiedBytes());
    }
    json.field("failure", shard.getFailure());
  }
}
