package io.capstan.client.shell.local;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.client.shell.output.UserPaths;
import io.capstan.client.shell.security.DevCertificates;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.HttpProxy;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.util.DurableFiles;
import io.capstan.util.SettingsFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directory of a local cluster: {@code cluster.properties}, and one directory per node.
 *
 * <pre>
 * DIR/cluster.properties
 * DIR/certs                    the certificates, if TLS is enabled
 * DIR/network                  the files of the {@link RegionNetwork}, if there are regions
 * DIR/n1/capstan.properties    the node's configuration
 * DIR/n1/pid                   the process ID, while the node runs
 * DIR/n1/logs/console.log      the node's standard output and error
 * DIR/n1/data                  the node's data directory
 * </pre>
 */
public record ClusterDirectory(Path root) {
  private static final String DEFAULT = ".kv";
  private static final String VARIABLE = "KV_HOME";
  private static final String FILE = "cluster.properties";

  /** The setting that enables TLS. */
  static final String TLS_CA = "tls-ca";

  public ClusterDirectory {
    root = root.toAbsolutePath().normalize();
  }

  /** Returns the directory given by {@code --dir}, else {@code KV_HOME}, else {@code .kv}. */
  public static ClusterDirectory choose(@Nullable Path given, Terminal terminal) {
    if (given != null && given.toString().isEmpty() && !new ClusterDirectory(given).exists()) {
      throw CommandFailed.usage(
          "--dir is empty",
          "check the variable that supplies it; the working directory is --dir .");
    }
    String home = terminal.environment().getOrDefault(VARIABLE, "");
    Path path =
        given != null
            ? given
            : UserPaths.parseVariable(home.isEmpty() ? DEFAULT : home, terminal.environment());
    return new ClusterDirectory(path);
  }

  /** Returns true if the directory was chosen explicitly, which rules out any fallback cluster. */
  public static boolean isNamed(@Nullable Path given, Terminal terminal) {
    return given != null || !terminal.environment().getOrDefault(VARIABLE, "").isEmpty();
  }

  /** Returns true if the directory contains a cluster. */
  public boolean exists() {
    return Files.exists(file());
  }

  /** Returns the nearest readable cluster in a directory of this name further up the tree. */
  public Optional<ClusterDirectory> above() {
    return Stream.iterate(root.getParent(), Objects::nonNull, Path::getParent)
        .skip(1)
        .map(parent -> new ClusterDirectory(parent.resolve(root.getFileName())))
        .filter(ClusterDirectory::isReadable)
        .findFirst();
  }

  private boolean isReadable() {
    try {
      return read().isPresent();
    } catch (CommandFailed unreadable) {
      return false;
    }
  }

  /** Returns the failure to throw when the directory contains no cluster. */
  public CommandFailed missing() {
    return CommandFailed.unavailable(
        "there is no cluster in " + root,
        "start one with: kv up   (or name its directory: --dir DIR, or KV_HOME)");
  }

  /** Returns the client addresses, starting with {@code preferred} or n1; empty if no cluster. */
  public List<String> seeds(@Nullable String preferred) {
    return read().map(LocalCluster::nodes).orElse(List.of()).stream()
        .sorted(Comparator.comparing(node -> !node.id().equals(preferred)))
        .map(LocalNode::address)
        .toList();
  }

  /**
   * Builds a client, which has the region's delays and cuts if it connects to this cluster and the
   * regions are simulated.
   *
   * @param servers the seeds that the user gave; if empty, the region's nodes are tried first
   */
  public CapstanClient buildIn(String region, List<String> servers, CapstanClient.Builder builder) {
    LocalCluster cluster = read().filter(found -> found.regions().isPresent()).orElse(null);
    if (cluster == null || !servers.stream().allMatch(cluster::hasAddress)) {
      return builder.build();
    }
    cluster.requireRegion(region);
    new RegionNetwork(this).requireRunning();
    if (servers.isEmpty()) {
      builder.seeds(
          Stream.concat(cluster.nodesIn(region).stream(), cluster.nodes().stream())
              .distinct()
              .map(LocalNode::address)
              .toList());
    }
    return HttpProxy.using(cluster.proxy(region), builder::build);
  }

  Path path() {
    return root.toAbsolutePath().normalize();
  }

  public boolean hasNode(String id) {
    return read().stream()
        .flatMap(cluster -> cluster.nodes().stream())
        .anyMatch(n -> n.id().equals(id));
  }

  /** Returns the administrator's TLS files, or empty if the cluster does not use TLS. */
  public Optional<TlsFiles> administrator() {
    Map<String, String> home = Map.of("HOME", System.getProperty("user.home"));
    return read()
        .flatMap(cluster -> Optional.ofNullable(cluster.settings().get(TLS_CA)))
        .map(authority -> UserPaths.parseVariable(authority, home))
        .map(authority ->
            certificates()
                .of(DevCertificates.ADMIN)
                .orElseGet(() -> new TlsFiles(authority, Optional.empty())));
  }

  /** Returns a factory for channels to the nodes. With TLS, they authenticate as administrator. */
  ChannelFactory channels() {
    return administrator()
        .<ChannelFactory>map(files -> new TlsChannels(1, files, Optional.empty()))
        .orElseGet(() -> new PlaintextChannels(1));
  }

  /** Returns the certificate directory used by {@code kv up --secure}. */
  DevCertificates certificates() {
    return new DevCertificates(root.resolve("certs"));
  }

  /** Returns the cluster ID, or empty if there is no cluster. */
  public Optional<String> clusterId() {
    return read().map(LocalCluster::clusterId);
  }

  /** Reads the cluster description, or returns empty if there is no cluster. */
  Optional<LocalCluster> read() {
    Path file = file();
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          ClusterFile.read(SettingsFile.decode(Files.readAllBytes(file)), file.toString()));
    } catch (IOException e) {
      throw CommandFailed.usage(
          "cannot read the cluster: " + FileErrors.reason(e), "run it as the owner of the file");
    }
  }

  /** Reads the cluster description, and throws if there is no cluster. */
  LocalCluster require() {
    return read().orElseThrow(this::missing);
  }

  void write(LocalCluster cluster) {
    replace(file(), ClusterFile.write(cluster));
  }

  Path file() {
    return root.resolve(FILE);
  }

  Path nodeDirectory(LocalNode node) {
    return root.resolve(node.id());
  }

  Path configuration(LocalNode node) {
    return nodeDirectory(node).resolve("capstan.properties");
  }

  Path consoleLog(LocalNode node) {
    return nodeDirectory(node).resolve("logs").resolve("console.log");
  }

  Path pidFile(LocalNode node) {
    return nodeDirectory(node).resolve("pid");
  }

  /** Returns the pid file that the node itself writes, regardless of how it was started. */
  Path ownPidFile(LocalNode node) {
    return data(node).resolve("pid");
  }

  Path data(LocalNode node) {
    return nodeDirectory(node).resolve("data");
  }

  /**
   * Acquires the exclusive lock for starting and stopping nodes, and throws if another process
   * holds it. The lock is released when it is closed or this process exits.
   */
  FileLock lock() {
    Path file = root.resolve("lock");
    try {
      DurableFiles.createDirectories(root);
      var channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      FileLock lock = channel.tryLock();
      if (lock == null) {
        channel.close();
        throw CommandFailed.unavailable(
            "another kv command (up, down or region) is running in " + root,
            "wait for it, then try again");
      }
      return lock;
    } catch (IOException e) {
      throw CommandFailed.usage(
          "cannot write in " + root + ": " + FileErrors.reason(e),
          e instanceof AccessDeniedException && Files.exists(file())
              ? "run it as the owner of this cluster, or choose another directory with --dir"
              : "choose another directory with --dir DIR, or KV_HOME");
    }
  }

  /** Replaces a file's contents atomically and durably. */
  static void replace(Path file, String text) {
    try {
      DurableFiles.createDirectories(file.toAbsolutePath().resolveSibling(""));
      DurableFiles.replace(file, text.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }
}
