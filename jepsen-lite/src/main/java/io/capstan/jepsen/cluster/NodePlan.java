package io.capstan.jepsen.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The launch configuration of one server process.
 *
 * @param directory the node's directory, which contains {@code data/} and {@code console.log}
 * @param settings additional server settings by key, such as {@code cluster-id}
 * @param systemProperties the JVM properties that connect the process to its network
 * @param launcher a command prefix that execs the process (execve(2)), for example after entering a
 *     namespace; may be empty
 */
public record NodePlan(
    String id,
    Ports ports,
    Path directory,
    Map<String, String> settings,
    Map<String, String> systemProperties,
    List<String> launcher) {
  /** The default listen address. */
  public static final String HOST = "127.0.0.1";

  /** The etcd API port setting. If set for a whole cluster, each node is assigned a free port. */
  public static final String ETCD_PORT = "etcd-port";

  /** The data directory setting, which may be relative to the node's directory. */
  public static final String DATA = "directory";

  private static final String LISTEN = "listen";
  private static final String ADVERTISE = "advertise";
  private static final String INSECURE = "insecure";

  public NodePlan {
    settings = Map.copyOf(settings);
    systemProperties = Map.copyOf(systemProperties);
    launcher = List.copyOf(launcher);
  }

  public NodePlan(String id, Ports ports, Path directory, Map<String, String> settings) {
    this(id, ports, directory, settings, Map.of(), List.of());
  }

  /** Three distinct ports. */
  public record Ports(int client, int raft, int admin) {}

  /** Returns the {@code host:port} that clients and peers connect to. */
  public String address() {
    return host() + ":" + ports.client();
  }

  /** Returns the advertised host name or IP address. */
  public String host() {
    return settings.getOrDefault(ADVERTISE, HOST);
  }

  public Path data() {
    // An absolute setting is a path in a container, to which the default directory is mapped.
    Path given = Path.of(settings.getOrDefault(DATA, "data"));
    return directory.resolve(given.isAbsolute() ? Path.of("data") : given);
  }

  /** Returns the file that receives standard output and standard error. */
  public Path console() {
    return directory.resolve("console.log");
  }

  public NodePlan with(String key, String value) {
    Map<String, String> changed = new LinkedHashMap<>(settings);
    changed.put(key, value);
    return new NodePlan(id, ports, directory, changed, systemProperties, launcher);
  }

  public NodePlan with(Ports others) {
    return new NodePlan(id, others, directory, settings, systemProperties, launcher);
  }

  /** Returns a copy that advertises {@code host} and has the given system properties. */
  public NodePlan named(String host, Map<String, String> properties) {
    return new NodePlan(
        id, ports, directory, with(ADVERTISE, host).settings(), properties, launcher);
  }

  /**
   * Returns a copy that listens on and advertises a dedicated address.
   *
   * @param address the address that the process has when started through {@code startedBy}
   */
  public NodePlan at(String address, List<String> startedBy) {
    Map<String, String> changed =
        with(LISTEN, address).with(ADVERTISE, address).with(INSECURE, "true").settings();
    return new NodePlan(id, ports, directory, changed, systemProperties, startedBy);
  }

  public List<String> arguments() {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("node-id", id);
    all.put(DATA, "data");
    all.put(LISTEN, HOST);
    all.put("port", Integer.toString(ports.client()));
    all.put("raft-port", Integer.toString(ports.raft()));
    all.put("admin-port", Integer.toString(ports.admin()));
    all.putAll(settings);
    all.computeIfPresent(DATA, (key, given) -> directory.resolve(given).toString());
    List<String> arguments = new ArrayList<>();
    all.forEach((key, value) -> arguments.add("--" + key + "=" + value));
    return arguments;
  }
}
