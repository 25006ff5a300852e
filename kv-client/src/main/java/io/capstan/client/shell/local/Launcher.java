package io.capstan.client.shell.local;

import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A launcher for detached node processes. */
final class Launcher {
  private final ClusterDirectory directory;
  private final LocalCluster cluster;
  private final ServerCommand server;
  private final Set<LocalNode> joining;

  /** Creates a launcher. The {@code joining} nodes have empty disks and must join the cluster. */
  Launcher(
      ClusterDirectory directory,
      LocalCluster cluster,
      ServerCommand server,
      Set<LocalNode> joining) {
    this.joining = joining;
    this.directory = directory;
    this.cluster = cluster;
    this.server = server;
  }

  /** Writes the node's configuration and starts its process, which outlives this one. */
  Process start(LocalNode node) {
    Map<String, String> settings =
        NodeSettings.of(cluster, node, directory.nodeDirectory(node), joining.contains(node));
    writeConfiguration(node, settings);
    String[] options =
        cluster.regionOf(node).map(cluster::proxyOption).stream().toArray(String[]::new);
    List<String> line = server.line(directory.configuration(node), cluster.heap(), options);
    return spawn(directory, node, line, overridingVariables(cluster));
  }

  /** Starts a process in a node's directory, without the given environment variables. */
  static Process spawn(
      ClusterDirectory directory, LocalNode node, List<String> line, Set<String> unset) {
    Path log = directory.consoleLog(node);
    try {
      DurableFiles.createDirectories(log.resolveSibling(""));
      ProcessBuilder builder =
          new ProcessBuilder(line)
              .directory(directory.nodeDirectory(node).toFile())
              .redirectInput(Redirect.from(Path.of("/dev/null").toFile()))
              .redirectOutput(Redirect.appendTo(log.toFile()))
              .redirectErrorStream(true);
      builder.environment().keySet().removeAll(unset);
      Process process = builder.start();
      NodeProcess.remember(directory, node, process.toHandle());
      return process;
    } catch (IOException e) {
      throw CommandFailed.unavailable(
          "cannot start " + node.id() + ": " + FileErrors.reason(e), "try: kv doctor");
    }
  }

  /**
   * Returns the environment variables to remove because they would override the node's
   * configuration file: those for {@code --set} settings and for per-node settings.
   */
  static Set<String> overridingVariables(LocalCluster cluster) {
    Stream<String> own = Stream.of("seeds", "node-id", "port", "raft-port", "admin-port");
    Stream<String> shared = cluster.nodes().size() > 1 ? Stream.of("directory") : Stream.of();
    Stream<String> region = cluster.regions().stream().map(layout -> "region");
    return Stream.of(own, shared, region, cluster.settings().keySet().stream())
        .flatMap(keys -> keys)
        .map(Launcher::variable)
        .collect(Collectors.toSet());
  }

  static String variable(String setting) {
    return "CAPSTAN_" + setting.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  private void writeConfiguration(LocalNode node, Map<String, String> settings) {
    ClusterDirectory.replace(directory.configuration(node), NodeSettings.file(cluster, settings));
  }
}
