package io.capstan.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The validated configuration of one node, read once at startup. Immutable. */
public record ServerConfig(
    NodeConfig node,
    ClusterConfig cluster,
    ListenConfig listen,
    ConsoleConfig console,
    SecurityConfig security,
    RaftConfig raft,
    StorageConfig storage,
    EventualConfig eventual,
    Limits limits,
    Timeouts timeouts,
    LogConfig log,
    TraceConfig trace,
    EtcdConfig etcd) {

  /**
   * Loads the configuration from the flags, the CAPSTAN_ environment variables and the file, in
   * this order of precedence.
   *
   * @throws ConfigException if the configuration is invalid
   */
  public static ServerConfig load(
      List<String> arguments, Map<String, String> environment, Path workingDirectory) {
    return of(Values.of(Sources.merge(Flags.parse(arguments), environment, workingDirectory)));
  }

  /** Like {@link #load}, but ignores the environment and the file. */
  public static ServerConfig ofFlags(List<String> arguments) {
    return of(Values.of(Flags.parse(arguments)));
  }

  private static ServerConfig of(Values values) {
    NodeConfig node = NodeConfig.of(values);
    ClusterConfig cluster = ClusterConfig.of(values);
    cluster.requirePlanFor(node.id());
    SecurityConfig security = SecurityConfig.of(values);
    ListenConfig listen = ListenConfig.of(values, security);
    cluster.requireRaftHosts(listen.advertisedHost());
    return new ServerConfig(
        node,
        cluster,
        listen,
        ConsoleConfig.of(values),
        security,
        RaftConfig.of(values),
        StorageConfig.of(values),
        EventualConfig.of(values),
        Limits.of(values),
        Timeouts.of(values),
        LogConfig.of(values),
        TraceConfig.of(values),
        EtcdConfig.of(values, security));
  }
}
