package io.capstan.client.shell.local;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.node.StopChecks;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Poll;
import io.capstan.stopping.StopVerdict;
import io.capstan.stopping.StopVerdict.Answer;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv down} command, which stops the nodes of a local cluster and keeps their data. */
@Command(
    name = "down",
    description = "Stops the nodes of the cluster on this machine; their data stays.",
    footer = {
      "%nExamples:",
      "  kv down        all nodes",
      "  kv down n2     one node; kv up starts it again",
      "%nWarns if the other nodes will lack a majority. To ask first: kv admin node can-stop n2"
    })
public final class DownCommand implements Callable<Integer> {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

  @Parameters(paramLabel = "NODE", arity = "0..*", description = "The nodes to stop; default: all.")
  private List<String> nodes = List.of();

  @Mixin private DirectoryFlag flag = new DirectoryFlag();

  private final Terminal terminal;

  public DownCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException {
    ClusterDirectory directory = flag.choose(terminal);
    LocalCluster cluster = directory.require();
    FileLock lock = directory.lock();
    try (var channel = lock.acquiredBy()) {
      if (!channel.isOpen()) {
        return Exit.UNAVAILABLE.code();
      }
      rememberRemoved(directory, cluster);
      return down(directory, chosen(cluster));
    }
  }

  /** Records which nodes were removed from the cluster, while some members can still be queried. */
  private static void rememberRemoved(ClusterDirectory directory, LocalCluster cluster) {
    List<LocalNode> stopped =
        cluster.nodes().stream()
            .filter(node -> NodeProcess.find(directory, node).isEmpty())
            .toList();
    if (!stopped.isEmpty() && stopped.size() < cluster.nodes().size()) {
      try (var channels = directory.channels()) {
        var unused =
            new RemovedNodes(directory, cluster, new NodeProbe(channels, NodeProbe.DEFAULT_TIMEOUT))
                .among(stopped);
      }
    }
  }

  private List<LocalNode> chosen(LocalCluster cluster) {
    return nodes.isEmpty() ? cluster.nodes() : nodes.stream().map(cluster::node).toList();
  }

  private int down(ClusterDirectory directory, List<LocalNode> chosen) throws IOException {
    Map<LocalNode, ProcessHandle> running = new LinkedHashMap<>();
    for (LocalNode node : chosen) {
      NodeProcess.find(directory, node).ifPresent(process -> running.put(node, process));
    }
    warnOfOutage(directory, running.keySet());
    running.values().forEach(ProcessHandle::destroy);
    running.values().forEach(NodeProcess::resume);
    if (!awaitEnd(directory, running.keySet(), STOP_TIMEOUT)) {
      kill(directory, running);
    }
    for (LocalNode node : chosen) {
      NodeProcess.forget(directory, node);
    }
    if (stillRunning(directory, Set.copyOf(directory.require().nodes())).isEmpty()) {
      new RegionNetwork(directory).stop();
    }
    if (!running.isEmpty()) {
      terminal.out().println("Stopped " + ids(running.keySet()) + ".");
    }
    requireNotServing(directory, chosen);
    if (running.isEmpty()) {
      terminal
          .out()
          .println(nodes.isEmpty() ? "No node runs." : String.join(", ", nodes) + ": not running.");
    }
    return Exit.OK.code();
  }

  /**
   * Warns if the nodes that keep running will lack a majority. The stop continues regardless,
   * because provoking outages is one purpose of a local cluster.
   */
  private void warnOfOutage(ClusterDirectory directory, Set<LocalNode> stopping) {
    List<LocalNode> staying =
        stillRunning(directory, Set.copyOf(directory.require().nodes())).stream()
            .filter(node -> !stopping.contains(node))
            .toList();
    if (stopping.isEmpty() || staying.isEmpty()) {
      return;
    }
    var builder = CapstanClient.builder().deadline(NodeProbe.DEFAULT_TIMEOUT);
    builder.seeds(staying.stream().map(LocalNode::address).toList());
    directory.clusterId().ifPresent(builder::clusterId);
    directory.administrator().ifPresent(builder::tls);
    try (CapstanClient client = builder.build()) {
      StopVerdict verdict = StopChecks.run(client, stopping.stream().map(LocalNode::id).toList());
      String outage =
          "without %s, these quorums %s: "
              .formatted(ids(stopping), verdict.answer() == Answer.UNKNOWN ? "may fail" : "fail");
      verdict.reasons().forEach(reason -> terminal.warn(outage + Bytes.visible(reason)));
    } catch (RuntimeException e) {
      terminal.warn(
          "cannot tell whether the other nodes keep their majority: "
              + CapstanException.from(e).getMessage());
    }
  }

  /** Throws if a node still serves from a process that kv cannot find, as in a container. */
  private static void requireNotServing(ClusterDirectory directory, List<LocalNode> nodes) {
    List<LocalNode> serving;
    try (var channels = directory.channels()) {
      var probe = new NodeProbe(channels, NodeProbe.DEFAULT_TIMEOUT);
      String clusterId = directory.require().clusterId();
      serving =
          nodes.stream()
              .filter(node -> !Ports.isFree(node, node.clientPort()))
              .filter(node ->
                  probe
                      .cluster(node.address())
                      .get()
                      .filter(answer -> answer.getClusterId().equals(clusterId))
                      .filter(answer -> answer.getAnsweredBy().equals(node.id()))
                      .isPresent())
              .toList();
    }
    if (!serving.isEmpty()) {
      LocalNode first = serving.get(0);
      Optional<String> process = Ports.owner(first.clientPort());
      throw CommandFailed.unavailable(
          ids(serving)
              + " still serves, at "
              + first.address()
              + ", from "
              + process.orElse("a process that kv cannot see"),
          process.isPresent()
              ? "it runs from another directory: stop it with kv down --dir of that one"
              : "stop it as the user, or in the container, that started it");
    }
  }

  private void kill(ClusterDirectory directory, Map<LocalNode, ProcessHandle> running) {
    running.forEach((node, process) -> {
      if (NodeProcess.find(directory, node).isPresent()) {
        terminal.warn(
            node.id()
                + " (process "
                + process.pid()
                + ") did not exit within "
                + STOP_TIMEOUT.toSeconds()
                + " s and is killed");
        process.destroyForcibly();
      }
    });
    if (!awaitEnd(directory, running.keySet(), KILL_TIMEOUT)) {
      throw CommandFailed.unavailable(
          ids(stillRunning(directory, running.keySet())) + " did not exit even when killed",
          "a hung disk may be the cause; see kv status");
    }
  }

  private boolean awaitEnd(ClusterDirectory directory, Set<LocalNode> nodes, Duration limit) {
    try (var progress = new ProgressLine(terminal)) {
      return Poll.system()
          .until(
              limit,
              () -> {
                List<LocalNode> alive = stillRunning(directory, nodes);
                progress.show("stopping " + ids(alive));
                return alive.isEmpty();
              });
    }
  }

  private static List<LocalNode> stillRunning(ClusterDirectory directory, Set<LocalNode> nodes) {
    return nodes.stream().filter(node -> NodeProcess.find(directory, node).isPresent()).toList();
  }

  private static String ids(Collection<LocalNode> nodes) {
    return nodes.stream().map(LocalNode::id).collect(Collectors.joining(", "));
  }
}
