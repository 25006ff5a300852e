package io.capstan.client.shell.local;

import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A single attempt to launch nodes and wait until the cluster is ready. Confined to one thread,
 * except for the shutdown hook that reports an interrupt.
 */
final class ClusterStart {
  private static final int LOG_LINES = 15;
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration START_MAX = Duration.ofMinutes(10);

  /** The exit code of a node with an invalid configuration. */
  private static final int WRONG_CONFIGURATION = 2;

  /** Signals that a node exited because of an invalid configuration. */
  private static final class WrongSettings extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final String node;

    WrongSettings(String node) {
      super(node);
      this.node = node;
    }
  }

  private final Terminal terminal;
  private final ClusterDirectory directory;
  private final Launcher launcher;

  ClusterStart(Terminal terminal, ClusterDirectory directory, Launcher launcher) {
    this.terminal = terminal;
    this.directory = directory;
    this.launcher = launcher;
  }

  /**
   * Saves the cluster description, starts the nodes that are not running, and waits until all are
   * ready. The caller must hold the directory's lock.
   *
   * @param chosen the nodes to consider, or empty for all cluster members
   * @return the nodes that were started
   */
  static List<LocalNode> ofMissing(
      Terminal terminal,
      ClusterDirectory directory,
      LocalCluster cluster,
      List<LocalNode> chosen,
      @Nullable Duration timeout) {
    List<LocalNode> wanted =
        chosen.isEmpty()
            ? members(terminal, directory, cluster)
            : admitted(directory, cluster, chosen);
    List<LocalNode> missing = stopped(directory, wanted);
    Ports.requireFree(missing);
    var network = new RegionNetwork(directory);
    network.requireFreePorts(cluster);
    LocalCluster before = directory.read().orElseGet(() -> cluster.withoutSettings());
    directory.write(cluster);
    var server = ServerCommand.ofThisProcess(terminal.environment());
    if (cluster.regions().isPresent()) {
      network.start(server);
    }
    try (var channels = directory.channels()) {
      var probe = new NodeProbe(channels, NodeProbe.DEFAULT_TIMEOUT);
      Set<LocalNode> joining = withNewDisk(directory, cluster, missing, probe);
      var launcher = new Launcher(directory, cluster, server, joining);
      // During a cut, some nodes cannot become ready.
      Function<List<LocalNode>, List<String>> pending =
          network.cut().isEmpty() ? new Readiness(probe)::await : Readiness::notListening;
      new ClusterStart(terminal, directory, launcher).run(missing, wanted, pending, timeout);
    } catch (WrongSettings e) {
      directory.write(before);
      throw CommandFailed.usage(
          e.node + " refuses its configuration, see above",
          before.settings().equals(cluster.settings())
              ? "correct it in the environment (CAPSTAN_…), or with: kv up --set KEY=VALUE"
              : "this command's settings were reverted; docs/reference/configuration.md lists all settings");
    }
    return missing;
  }

  private static List<LocalNode> stopped(ClusterDirectory directory, List<LocalNode> nodes) {
    return nodes.stream().filter(node -> NodeProcess.find(directory, node).isEmpty()).toList();
  }

  /** Clears the removal markers of explicitly named nodes, so that they start even if removed. */
  private static List<LocalNode> admitted(
      ClusterDirectory directory, LocalCluster cluster, List<LocalNode> chosen) {
    try (var channels = directory.channels()) {
      RemovedNodes removed =
          new RemovedNodes(directory, cluster, new NodeProbe(channels, NodeProbe.DEFAULT_TIMEOUT));
      chosen.forEach(removed::admit);
      return List.copyOf(chosen);
    }
  }

  /** Returns all nodes except those that were removed from the cluster. */
  private static List<LocalNode> members(
      Terminal terminal, ClusterDirectory directory, LocalCluster cluster) {
    try (var channels = directory.channels()) {
      Set<LocalNode> removed =
          new RemovedNodes(directory, cluster, new NodeProbe(channels, NodeProbe.DEFAULT_TIMEOUT))
              .among(stopped(directory, cluster.nodes()));
      removed.forEach(node ->
          terminal.say(
              "%s is not a member of the cluster; to start it as a spare: kv up %s"
                  .formatted(node.id(), node.id())));
      return cluster.nodes().stream().filter(node -> !removed.contains(node)).toList();
    }
  }

  /**
   * Returns the nodes that have no data directory while other nodes are serving. They must join the
   * running cluster rather than bootstrap it again.
   */
  private static Set<LocalNode> withNewDisk(
      ClusterDirectory directory, LocalCluster cluster, List<LocalNode> missing, NodeProbe probe) {
    Set<LocalNode> empty =
        missing.stream()
            .filter(node -> !Files.exists(directory.data(node)))
            .collect(Collectors.toSet());
    boolean othersServe =
        !empty.isEmpty()
            && cluster.nodes().stream()
                .filter(node -> !missing.contains(node))
                .map(node -> probe.cluster(node.address()))
                .toList()
                .stream()
                .anyMatch(answer -> answer.get().isPresent());
    return othersServe ? empty : Set.of();
  }

  /** Starts the missing nodes and waits for all wanted nodes. Fails on timeout or if one exits. */
  private void run(
      List<LocalNode> missing,
      List<LocalNode> wanted,
      Function<List<LocalNode>, List<String>> pending,
      @Nullable Duration timeout) {
    Thread notice = Threads.daemon("interrupted", () -> reportInterrupt(wanted));
    Runtime.getRuntime().addShutdownHook(notice);
    try {
      Map<LocalNode, Process> started = new LinkedHashMap<>();
      missing.forEach(node -> started.put(node, launcher.start(node)));
      await(started, wanted, pending, timeout);
    } finally {
      removeHook(notice);
    }
  }

  private void await(
      Map<LocalNode, Process> started,
      List<LocalNode> all,
      Function<List<LocalNode>, List<String>> pending,
      @Nullable Duration timeout) {
    Duration stallTimeout = timeout == null ? STALL_TIMEOUT : timeout;
    List<String> waitingFor = new ArrayList<>();
    long startNanos = Ticker.system().nanos();
    try (var progress = new ProgressLine(terminal)) {
      boolean ready =
          Poll.system()
              .whileMoving(
                  stallTimeout,
                  timeout == null ? START_MAX : timeout,
                  () -> List.of(List.copyOf(waitingFor), logBytes(all)),
                  () -> {
                    started.forEach(this::requireAlive);
                    waitingFor.clear();
                    waitingFor.addAll(pending.apply(all));
                    progress.show("waiting for " + String.join("; ", waitingFor));
                    return waitingFor.isEmpty();
                  });
      if (!ready) {
        throw CommandFailed.unavailable(
            "the cluster is not ready after "
                + Duration.ofNanos(Ticker.system().nanos() - startNanos).toSeconds()
                + " s"
                + (isBusy() ? " on a busy machine" : "")
                + ": "
                + String.join("; ", waitingFor),
            "its nodes keep running: kv up again waits for them; see kv logs, or kv down");
      }
    }
  }

  /** Returns true if the load average is well above the CPU count. */
  private static boolean isBusy() {
    var system = ManagementFactory.getOperatingSystemMXBean();
    return system.getSystemLoadAverage() > 1.5 * system.getAvailableProcessors();
  }

  /** Returns the total size of the nodes' logs. Growth is taken as a sign of progress. */
  private long logBytes(List<LocalNode> nodes) {
    return nodes.stream().mapToLong(node -> directory.consoleLog(node).toFile().length()).sum();
  }

  private void requireAlive(LocalNode node, Process process) {
    if (process.isAlive()) {
      return;
    }
    terminal.say("--- the last lines of " + directory.consoleLog(node));
    lastLines(node).forEach(terminal::say);
    terminal.say("---");
    if (process.exitValue() == WRONG_CONFIGURATION) {
      throw new WrongSettings(node.id());
    }
    throw CommandFailed.unavailable(
        node.id() + " exited during startup with code " + process.exitValue(),
        "its log is above; the other nodes keep running (kv down stops them)" + settingsHint());
  }

  /** Returns a hint that lists the saved settings: a bad one would also fail every later start. */
  private String settingsHint() {
    return directory
        .read()
        .filter(cluster -> !cluster.settings().isEmpty())
        .map(cluster ->
            "; settings in "
                + directory.file()
                + ": "
                + String.join(", ", cluster.settings().keySet())
                + " (to unset one: kv up --set KEY=)")
        .orElse("");
  }

  private List<String> lastLines(LocalNode node) {
    try {
      return LogTail.last(directory.consoleLog(node), LOG_LINES);
    } catch (IOException e) {
      return List.of("(cannot be read: " + e.getMessage() + ")");
    }
  }

  private void reportInterrupt(List<LocalNode> nodes) {
    List<String> running =
        nodes.stream()
            .filter(node -> NodeProcess.find(directory, node).isPresent())
            .map(LocalNode::id)
            .toList();
    terminal.say("");
    terminal.say(
        "kv: interrupted; "
            + (running.isEmpty() ? "no node runs" : String.join(", ", running) + " keep running")
            + ". See kv status; kv up resumes, kv down stops them.");
  }

  private static void removeHook(Thread notice) {
    try {
      Runtime.getRuntime().removeShutdownHook(notice);
    } catch (IllegalStateException alreadyShuttingDown) {
      // The hook is already printing the notice.
    }
  }
}
