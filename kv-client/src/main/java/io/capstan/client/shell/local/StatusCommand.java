package io.capstan.client.shell.local;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.ClosedKeyspaces;
import io.capstan.client.shell.output.OperationText;
import io.capstan.client.shell.output.Recoveries;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.RegionPair;
import io.capstan.ring.ShardUsages;
import io.capstan.runtime.Clocks;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.ShardUsage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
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

/** The {@code kv status} command, which shows the state of each node of a cluster. */
@Command(
    name = "status",
    description = "Shows the status of each node of the local cluster, or of the one at --server.",
    footer = {
      "%nExamples:",
      "  kv status",
      "  kv status --json",
      "  kv status --server db1.example",
      "%nExits with 0 when every member of the cluster is ready and no region is cut off, with 5 otherwise."
    })
public final class StatusCommand implements Callable<Integer> {
  private static final double MEBIBYTE = 1 << 20;
  private static final double GIBIBYTE = 1 << 30;

  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  private final Terminal terminal;

  public StatusCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return connection.isRemote(terminal) ? showRemote() : showLocal();
  }

  private int showLocal() {
    ClusterDirectory directory =
        ClusterDirectory.choose(
            connection.withDefaults(terminal).directory().orElse(null), terminal);
    LocalCluster cluster = directory.require();
    List<NodeLine> lines = lines(directory, cluster);
    int code = show(cluster.clusterId(), lines);
    new RegionNetwork(directory).warnOfProblem(terminal);
    if (directory.administrator().isPresent()) {
      printHandshakeFailures(directory, lines);
    }
    return code;
  }

  private int showRemote() {
    NodeAnswers<GetNodeStatusResponse> answers =
        connection.use(
            terminal,
            client ->
                NodeAnswers.ask(client, client.admin()::nodeStatus).toCompletableFuture().join());
    answers.reportUnresponsive(terminal);
    warn(answers.view().toProto(), answers.unresponsive().keySet());
    List<NodeLine> lines = new ArrayList<>();
    for (Node node : answers.view().nodes()) {
      var status = Optional.ofNullable(answers.responses().get(node.getId()));
      lines.add(
          new NodeLine(node.getId(), node.getAddress(), false, Optional.empty(), status, true));
    }
    lines.sort(Comparator.comparing(NodeLine::id));
    return show(answers.view().clusterId(), lines);
  }

  private void warn(GetClusterResponse cluster, Collection<String> silent) {
    ClosedKeyspaces.warn(terminal, cluster.getKeyspacesList());
    Recoveries.advice(cluster, silent).ifPresent(terminal::warn);
  }

  private int show(String clusterId, List<NodeLine> lines) {
    var regions = RegionPair.of(lines.stream().flatMap(line -> line.status().stream()).toList());
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> {
            fields.field("cluster_id", clusterId).objects("nodes", lines, StatusCommand::writeNode);
            if (!regions.isEmpty()) {
              fields.objects("region_links", regions, RegionStatus::write);
            }
          });
    } else {
      printTable(lines, regions);
    }
    lines.stream()
        .flatMap(line -> line.status().stream())
        .flatMap(status -> status.getRecoveriesList().stream())
        .distinct()
        .forEach(recovery -> terminal.warn(Recoveries.text(recovery)));
    boolean allReady = lines.stream().filter(NodeLine::member).allMatch(NodeLine::ready);
    boolean connected = regions.stream().allMatch(RegionPair::reachable);
    return (allReady && connected ? Exit.OK : Exit.UNAVAILABLE).code();
  }

  private List<NodeLine> lines(ClusterDirectory directory, LocalCluster cluster) {
    try (var channels = directory.channels()) {
      var probe = new NodeProbe(channels, connection.timeout().orElse(NodeProbe.DEFAULT_TIMEOUT));
      var responses = cluster.nodes().stream().map(node -> probe.status(node.address())).toList();
      List<NodeLine> lines =
          IntStream.range(0, responses.size())
              .mapToObj(i -> line(directory, cluster.nodes().get(i), responses.get(i).get()))
              .map(line -> isOtherCluster(cluster, line, probe) ? line.unanswered() : line)
              .toList();
      List<String> silent =
          lines.stream().filter(line -> line.status().isEmpty()).map(NodeLine::id).toList();
      lines.stream()
          .filter(line -> line.status().isPresent())
          .max(Comparator.comparing(NodeLine::ready))
          .flatMap(line -> probe.cluster(line.address()).get())
          .ifPresent(view -> warn(view, silent));
      List<LocalNode> down =
          lines.stream().filter(NodeLine::isDown).map(line -> cluster.node(line.id())).toList();
      Set<LocalNode> removed = new RemovedNodes(directory, cluster, probe).among(down);
      return lines.stream()
          .map(line -> removed.contains(cluster.node(line.id())) ? line.notMember() : line)
          .toList();
    }
  }

  /** Returns true if the node has no process and another cluster is answering on its port. */
  private static boolean isOtherCluster(LocalCluster cluster, NodeLine line, NodeProbe probe) {
    return line.process().isEmpty()
        && line.status().isPresent()
        && probe
            .cluster(line.address())
            .get()
            .filter(answer -> !answer.getClusterId().equals(cluster.clusterId()))
            .isPresent();
  }

  private static NodeLine line(
      ClusterDirectory directory, LocalNode node, Optional<GetNodeStatusResponse> status) {
    return new NodeLine(
        node.id(), node.address(), true, NodeProcess.find(directory, node), status, true);
  }

  private void printNodes(List<NodeLine> lines) {
    Map<String, Function<NodeLine, String>> columns = new LinkedHashMap<>();
    columns.put("NODE", NodeLine::id);
    if (lines.stream().anyMatch(line -> !line.region().isEmpty())) {
      columns.put("REGION", line -> line.region().isEmpty() ? "-" : line.region());
    }
    columns.put("ADDRESS", NodeLine::address);
    columns.put("PID", line -> line.process().map(each -> Long.toString(each.pid())).orElse("-"));
    columns.put("LEADS", line -> shown(line.led(), shard -> Integer.toString(shard.getShard())));
    columns.put(
        "APPLIED (SHARD:INDEX)",
        line -> shown(line.shards(), shard -> shard.getShard() + ":" + shard.getAppliedIndex()));
    columns.put("LOG", line -> line.status().map(StatusCommand::logSize).orElse("-"));
    columns.put("DISK FREE", line -> line.status().map(StatusCommand::diskFree).orElse("-"));
    columns.put("STATE", NodeLine::state);
    var table = new Table(columns.keySet().toArray(String[]::new));
    lines.forEach(
        line -> table.row(columns.values().stream().map(cell -> cell.apply(line)).toArray()));
    table.print(terminal.out());
  }

  private void printTable(List<NodeLine> lines, List<RegionPair> regions) {
    printNodes(lines);
    var statuses = lines.stream().flatMap(line -> line.status().stream()).toList();
    printShards(ShardUsages.of(statuses));
    RegionStatus.print(regions, terminal.out());
    statuses.stream()
        .map(GetNodeStatusResponse::getShardPolicyStatus)
        .filter(policy -> policy.startsWith("due in "))
        .forEach(policy -> terminal.out().println("shard policy: " + policy));
    statuses.forEach(status ->
        OperationText.lines(status.getNodeId(), status.getOperationsList())
            .forEach(terminal.out()::println));
    CertificateStatus.expiries(statuses, Clocks.system().instant())
        .forEach(terminal.out()::println);
    if (terminal.interactive().out()) {
      terminal.say("LEADS lists the IDs of the shards that a node leads.");
    }
    lines.forEach(this::printFailures);
  }

  private void printShards(Map<Integer, ShardUsage> shards) {
    if (shards.isEmpty()) {
      return;
    }
    var table = new Table("SHARD", "SIZE", "REQUESTS/S");
    shards.forEach((id, usage) ->
        table.row(id, ByteSizes.text(usage.getLiveBytes()), Math.round(usage.getRequestRate())));
    terminal.out().println();
    table.print(terminal.out());
  }

  private void printHandshakeFailures(ClusterDirectory directory, List<NodeLine> lines) {
    try (var channels = directory.channels()) {
      for (NodeLine line : lines) {
        if (line.process().isPresent() && line.status().isEmpty()) {
          CertificateStatus.handshakeFailure(channels, line.address())
              .ifPresent(cause -> terminal.warn(line.id() + ": " + cause));
        }
      }
    }
  }

  private void printFailures(NodeLine line) {
    for (ShardStatus shard : line.shards()) {
      if (!shard.getFailure().isEmpty()) {
        terminal.warn(
            line.id()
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

  private static void writeNode(JsonWriter json, NodeLine line) {
    json.field("node", line.id()).field("address", line.address()).field("up", line.isUp());
    json.fieldIf(!line.region().isEmpty(), "region", line.region());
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
    line.status()
        .filter(status -> status.getOperationsCount() > 0)
        .ifPresent(
            status -> json.objects("operations", status.getOperationsList(), OperationText::write));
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
