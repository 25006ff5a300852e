package io.capstan.server.config;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The validated configuration of one node, read once at startup. Immutable.
 *
 * @param values all settings with their origins, on top of which {@link LiveSettings} overrides
 *     some
 */
public record ServerConfig(
    NodeConfig node,
    ClusterConfig cluster,
    ShardPolicyConfig shardPolicy,
    ListenConfig listen,
    ConsoleConfig console,
    HttpConfig http,
    SecurityConfig security,
    RaftConfig raft,
    StorageConfig storage,
    EventualConfig eventual,
    Limits limits,
    Timeouts timeouts,
    LogConfig log,
    TraceConfig trace,
    EtcdConfig etcd,
    Values values) {

  /**
   * Creates a configuration from literal flags alone, for a node that is embedded in a program. A
   * server process uses {@link LoadedConfig#load}.
   *
   * @throws ConfigException if the configuration is invalid
   */
  public static ServerConfig ofFlags(List<String> arguments) {
    Map<String, Values.Given> given = new HashMap<>();
    Flags.parse(arguments).forEach((key, written) -> given.put(key, written.literal()));
    return of(Values.of(given));
  }

  /** Loads the configuration like {@link LoadedConfig#load}, but discards the warnings. */
  public static ServerConfig load(
      List<String> arguments, Map<String, String> environment, Path workingDirectory) {
    return LoadedConfig.load(arguments, environment, workingDirectory, warning -> {}).config();
  }

  static ServerConfig of(Values values) {
    NodeConfig node = NodeConfig.of(values);
    ClusterConfig cluster = ClusterConfig.of(values);
    cluster.requirePlanFor(node.id());
    SecurityConfig security = SecurityConfig.of(values);
    ListenConfig listen = ListenConfig.of(values, security);
    return new ServerConfig(
        node,
        cluster,
        ShardPolicyConfig.of(values),
        listen,
        ConsoleConfig.of(values),
        HttpConfig.of(values, listen),
        security,
        RaftConfig.of(values),
        StorageConfig.of(values),
        EventualConfig.of(values),
        Limits.of(values),
        Timeouts.of(values),
        LogConfig.of(values),
        TraceConfig.of(values),
        EtcdConfig.of(values),
        values);
  }
}
