package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Randoms;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * The background process that delays and cuts the traffic between the regions of a local cluster.
 * It has one HTTP CONNECT proxy per region, for that region's nodes and clients.
 *
 * <p>Commands control it through files in {@code DIR/network}, so only the cluster's owner can cut
 * a region. A command that holds the directory's lock replaces the request, which is a random line
 * followed by the regions to cut off. The process applies it, and copies it to {@code applied}.
 */
public final class RegionNetwork {
  /** The main class, which is on the class path, but not a compile dependency. */
  private static final String MAIN = "io.capstan.jepsen.network.proxy.RegionProxies";

  /** The process has a node's files: a configuration (the request), a pid file and a log. */
  private static final LocalNode PROCESS = new LocalNode("network", LocalNode.HOST, 0, 0, 0);

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  static final String STOPPED = "the simulated network between the regions is not running";

  /** One region's proxy port, the client and Raft addresses of its nodes, and its state. */
  public record Site(String region, int proxyPort, List<InetSocketAddress> nodes, boolean cut) {}

  private final ClusterDirectory directory;

  RegionNetwork(ClusterDirectory directory) {
    this.directory = directory;
  }

  /** Applies each new request in the background process, until the request file is deleted. */
  public static void serve(Path requestFile, BiConsumer<RegionLayout, List<Site>> apply) {
    var network = new RegionNetwork(new ClusterDirectory(requestFile.resolve("../..")));
    String applied = "";
    while (Files.exists(requestFile) && Poll.system().pause()) {
      String request = read(requestFile);
      if (!request.isEmpty() && !request.equals(applied)) {
        LocalCluster cluster = network.directory.require();
        RegionLayout layout = cluster.regions().orElseThrow();
        Set<String> cut = cutIn(request);
        apply.accept(
            layout, layout.regions().stream().map(name -> site(cluster, name, cut)).toList());
        ClusterDirectory.replace(network.appliedFile(), request);
        applied = request;
      }
    }
  }

  private static Site site(LocalCluster cluster, String region, Set<String> cut) {
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (LocalNode node : cluster.nodesIn(region)) {
      addresses.add(new InetSocketAddress(node.host(), node.clientPort()));
      addresses.add(new InetSocketAddress(node.host(), node.raftPort()));
    }
    return new Site(region, cluster.proxyPort(region), addresses, cut.contains(region));
  }

  boolean isRunning() {
    return NodeProcess.find(directory, PROCESS).isPresent();
  }

  void requireRunning() {
    if (!isRunning()) {
      throw CommandFailed.unavailable(STOPPED, "start it with: kv up");
    }
  }

  /** Returns the regions that are cut off. Cuts end with the process. */
  Set<String> cut() {
    return isRunning() ? cutIn(read(appliedFile())) : Set.of();
  }

  private static Set<String> cutIn(String request) {
    return new TreeSet<>(request.lines().skip(1).toList());
  }

  /** Returns the reason and the remedy if the network keeps regions from reaching each other. */
  Optional<Finding> problem() {
    if (directory.read().flatMap(LocalCluster::regions).isPresent() && !isRunning()) {
      return Optional.of(Finding.warn("regions", STOPPED, "kv up starts it"));
    }
    return Optional.of(String.join(", ", cut()))
        .filter(names -> !names.isEmpty())
        .map(names -> Finding.warn("regions", "cut off: " + names, "to reconnect: kv region heal"));
  }

  void warnOfProblem(Terminal terminal) {
    problem().ifPresent(problem -> terminal.warn(problem.found() + "; " + problem.advice()));
  }

  /** Throws if a proxy port that the cluster needs is taken. Call before saving the cluster. */
  void requireFreePorts(LocalCluster cluster) {
    List<String> served = isRunning() ? directory.require().regionNames() : List.of();
    for (String region : cluster.regionNames()) {
      var port = new LocalNode.Port(cluster.proxyPort(region), region + " proxy");
      if (!served.contains(region) && !Ports.isFree(PROCESS, port.number())) {
        throw CommandFailed.unavailable(
            Ports.describeTaken(PROCESS, port),
            "stop that program, or choose other ports: kv up --base-port PORT --dir OTHER");
      }
    }
  }

  /** Starts the process unless it is running, and waits until it serves the saved cluster. */
  void start(ServerCommand command) {
    String request = request(cut());
    if (!isRunning()) {
      List<String> line = command.toolLine(MAIN, directory.configuration(PROCESS));
      var unused = Launcher.spawn(directory, PROCESS, line, Set.of());
    }
    awaitApplied(request);
  }

  /** Cuts off exactly these regions, and waits until that has taken effect. */
  void setCut(Set<String> regions) {
    requireRunning();
    awaitApplied(request(regions));
  }

  private String request(Set<String> cut) {
    String request = Randoms.system().nextLong() + "\n" + String.join("\n", cut);
    ClusterDirectory.replace(directory.configuration(PROCESS), request);
    return request;
  }

  private void awaitApplied(String request) {
    BooleanSupplier applied = () -> read(appliedFile()).equals(request);
    var unused = Poll.system().until(TIMEOUT, () -> applied.getAsBoolean() || !isRunning());
    if (!applied.getAsBoolean()) {
      throw CommandFailed.unavailable(
          "the simulated network between the regions does not respond",
          "see " + directory.consoleLog(PROCESS) + ", then run kv down and kv up");
    }
  }

  /** Kills the process, which has nothing to save. */
  void stop() throws IOException {
    Optional<ProcessHandle> process = NodeProcess.find(directory, PROCESS);
    process.ifPresent(ProcessHandle::destroyForcibly);
    if (process.isEmpty()
        || Poll.system().until(TIMEOUT, () -> ProcessState.hasExited(process.get().pid()))) {
      NodeProcess.forget(directory, PROCESS);
    }
  }

  private Path appliedFile() {
    return directory.nodeDirectory(PROCESS).resolve("applied");
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException missing) {
      return "";
    }
  }
}
