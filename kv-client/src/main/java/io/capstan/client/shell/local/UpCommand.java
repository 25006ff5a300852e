package io.capstan.client.shell.local;

import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.Table;
import io.capstan.client.shell.security.DevCertificates;
import io.capstan.transport.Certificates;
import io.capstan.transport.TlsFiles;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv up} command, which creates or restarts a local cluster and waits until ready. */
@Command(
    name = "up",
    description = "Starts a cluster on this machine, or its nodes that are not running.",
    footer = {
      "%nExamples:",
      "  kv up                                three nodes in .kv, on ports from 7400",
      "  kv up --nodes 1 --dir /tmp/one       one node elsewhere",
      "  kv up --regions eu,us,ap             in three simulated regions; see kv region",
      "  kv up --secure                       with TLS and users",
      "  kv up --etcd-port 2379               with the etcd API",
      "  kv up --nodes 4                      adds a fourth node to the cluster",
      "  kv up n2                             one node",
      "  kv up --base-port 8400 --dir other   a second cluster beside the first",
      "%nA second kv up starts stopped nodes. kv down stops them; the data stays."
    })
public final class UpCommand implements Callable<Integer> {
  @Parameters(
      paramLabel = "NODE",
      arity = "0..*",
      description = "The nodes to start; default: all.")
  private List<String> chosen = List.of();

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description =
          "Number of nodes; default: 3. Nodes added to an existing cluster join it, and"
              + " hold nothing until you run kv admin node add.")
  private @Nullable Integer nodes;

  @Mixin private RegionFlags regions = new RegionFlags();

  @Mixin private DirectoryFlag flag = new DirectoryFlag();

  @Option(
      names = "--host",
      paramLabel = "ADDRESS",
      description =
          "Where the nodes of a new cluster listen; default: 127.0.0.1. For an address"
              + " that other machines can reach, add --secure or --set insecure=true.")
  private @Nullable String host;

  @Option(
      names = "--base-port",
      paramLabel = "PORT",
      description =
          "Client port of n1 in a new cluster; default: 7400. The Raft port is"
              + " PORT+100, the admin port PORT+200.")
  private @Nullable Integer basePort;

  @Option(
      names = "--strong-shards",
      paramLabel = "N",
      description =
          "Number of STRONG shards of a new cluster; default: that of the setting"
              + " strong-shards.")
  private @Nullable Integer strongShards;

  @Option(
      names = "--secure",
      description =
          "Enables TLS and users, also for later runs: the certificates are in DIR/certs, and kv"
              + " uses the administrator's.")
  private boolean secure;

  @Option(
      names = "--etcd-port",
      paramLabel = "PORT",
      description =
          "Serves the etcd API, also in later runs: n1 on PORT, n2 on PORT+1, and so on. 0 disables"
              + " it.")
  private @Nullable Integer etcdPort;

  @Option(names = "--heap", paramLabel = "SIZE", description = "Heap of each node; default: 768m.")
  private @Nullable String heap;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Adds a setting for nodes started now and later; KEY= removes it.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Durations.class,
      description =
          "How long to wait until the cluster serves; default: 60s, and longer while"
              + " its nodes make progress.")
  private @Nullable Duration timeout;

  private static final int USUAL_REPLICAS = 3;
  private static final String CLUSTER_ID = "cluster-id";

  private final Terminal terminal;

  public UpCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException {
    ClusterDirectory directory = flag.choose(terminal);
    FileLock lock = directory.lock();
    try (var channel = lock.acquiredBy()) {
      return channel.isOpen() ? up(directory) : Exit.UNAVAILABLE.code();
    }
  }

  private int up(ClusterDirectory directory) throws IOException {
    settings = NodeSettings.withCanonicalKeys(settings);
    // The nodes honor this variable, so kv must record the cluster ID that they will use.
    String clusterId = terminal.environment().get(Launcher.variable(CLUSTER_ID));
    if (clusterId != null) {
      settings.putIfAbsent(CLUSTER_ID, clusterId);
    }
    if (etcdPort != null) {
      settings.put(LocalCluster.ETCD_PORT, etcdPort.toString());
    }
    if (secure) {
      secure(directory);
    }
    Optional<LocalCluster> existing = directory.read();
    LocalCluster cluster = requested(directory, existing);
    if (existing.isPresent() && settings.containsKey("replication")) {
      terminal.warn(
          "the replication setting applies only to a new cluster; use: kv admin replication N");
    }
    List<LocalNode> named = chosen.stream().map(cluster::node).distinct().toList();
    List<LocalNode> started = start(directory, cluster, named);
    List<String> spares =
        started.stream()
            .filter(node -> !existing.orElse(cluster).nodes().contains(node))
            .map(LocalNode::id)
            .toList();
    report(directory, cluster, started, spares);
    return Exit.OK.code();
  }

  private LocalCluster requested(ClusterDirectory directory, Optional<LocalCluster> existing) {
    Optional<RegionLayout> layout = regions.layout(existing, nodes);
    Integer count = layout.map(RegionLayout::nodeCount).orElse(nodes);
    LocalCluster cluster =
        new ClusterRequest(count, host, basePort, strongShards, heap, settings).in(directory);
    return layout.map(cluster::in).orElse(cluster);
  }

  private List<LocalNode> start(
      ClusterDirectory directory, LocalCluster cluster, List<LocalNode> named) throws IOException {
    var leaders = new PendingLeaderRegions(directory);
    regions.requested().ifPresent(leaders::save);
    List<LocalNode> started = ClusterStart.ofMissing(terminal, directory, cluster, named, timeout);
    var network = new RegionNetwork(directory);
    network.warnOfProblem(terminal);
    if (named.isEmpty() && network.cut().isEmpty()) {
      leaders.apply(cluster);
    }
    return started;
  }

  private void printRegions(ClusterDirectory directory, LocalCluster cluster) {
    var table = RegionTable.of(cluster, new RegionNetwork(directory));
    table.print(terminal.out());
    terminal.out().println();
    table.printHints(terminal.out());
    terminal.out().println();
  }

  /** Creates certificates if necessary and adds the TLS settings for the nodes. */
  private void secure(ClusterDirectory directory) {
    boolean plainNodesRun =
        directory
            .read()
            .filter(existing -> !existing.settings().containsKey(ClusterDirectory.TLS_CA))
            .filter(existing ->
                existing.nodes().stream()
                    .anyMatch(node -> NodeProcess.find(directory, node).isPresent()))
            .isPresent();
    if (plainNodesRun) {
      throw CommandFailed.usage(
          "this cluster is running without TLS, which cannot be enabled one node at a time",
          "stop it first: kv down");
    }
    DevCertificates certificates = directory.certificates();
    // The node's certificate comes last, so that the next start finishes an interrupted one.
    if (certificates.makeAuthority() || certificates.of(Certificates.NODE).isEmpty()) {
      certificates.makeUser(DevCertificates.ADMIN);
      certificates.makeNode(host == null ? List.of() : List.of(host));
    }
    TlsFiles node = certificates.of(Certificates.NODE).orElseThrow();
    TlsFiles.Identity identity = node.identity().orElseThrow();
    settings.putIfAbsent(ClusterDirectory.TLS_CA, node.authorities().toString());
    settings.putIfAbsent("tls-cert", identity.certificate().toString());
    settings.putIfAbsent("tls-key", identity.key().toString());
  }

  private static List<LocalNode> running(ClusterDirectory directory, LocalCluster cluster) {
    return cluster.nodes().stream()
        .filter(node -> NodeProcess.find(directory, node).isPresent())
        .toList();
  }

  private void report(
      ClusterDirectory directory,
      LocalCluster cluster,
      List<LocalNode> started,
      List<String> spares) {
    if (started.isEmpty()) {
      terminal
          .out()
          .println(
              chosen.isEmpty()
                  ? "All " + running(directory, cluster).size() + " nodes are already running."
                  : String.join(", ", chosen)
                      + (chosen.size() == 1 ? " is" : " are")
                      + " already running.");
    }
    if (!settings.isEmpty() && started.size() < cluster.nodes().size()) {
      terminal.say("running nodes will pick up the new settings when they restart");
    }
    var table = new Table("NODE", "ADDRESS", "PID");
    for (LocalNode node : cluster.nodes()) {
      String pid = NodeProcess.find(directory, node).map(p -> Long.toString(p.pid())).orElse("-");
      table.row(node.id(), node.address(), pid);
    }
    table.print(terminal.out());
    terminal.out().println();
    if (cluster.regions().isPresent()) {
      printRegions(directory, cluster);
    }
    if (!ClusterDirectory.choose(null, terminal).path().equals(directory.path())) {
      terminal.out().println("First: export KV_HOME=" + ClientHints.quoted(directory.path()));
    }
    terminal.out().println("Next:  " + nextCommands(cluster, spares));
    LocalNode first = running(directory, cluster).get(0);
    ClientHints hints = new ClientHints(directory, cluster, first);
    terminal.out().println("Look:  " + hints.console() + "   in a browser");
    hints.curl().ifPresent(command -> terminal.out().println("HTTP:  " + command));
    cluster
        .etcdPort(first)
        .filter(port -> !settings.containsKey(LocalCluster.ETCD_PORT) || started.contains(first))
        .ifPresent(port -> terminal.out().println("etcd:  " + hints.etcdctl(port)));
    terminal.out().println("Stop:  kv down");
  }

  private static String nextCommands(LocalCluster cluster, List<String> spares) {
    String newRegions =
        cluster.regionNames().stream()
            .filter(region -> spares.contains(cluster.nodesIn(region).get(0).id()))
            .map(region -> region + "=" + Math.min(USUAL_REPLICAS, cluster.nodesIn(region).size()))
            .collect(joining(","));
    return spares.isEmpty()
        ? "kv put greeting hello   then   kv get greeting --receipt"
        : "kv admin node add %s   then   kv admin %s"
            .formatted(
                String.join(" ", spares),
                newRegions.isEmpty() ? "shard rebalance" : "replication " + newRegions);
  }
}
