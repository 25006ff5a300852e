package io.capstan.server.config;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Settings for the interactive features of the web console.
 *
 * @param playground whether the console may put, get and delete rows
 * @param nodes the admin addresses of other nodes that the playground can query, by node ID
 * @param links the address of the process that can partition this cluster's network, or empty if
 *     there is none
 */
public record ConsoleConfig(
    boolean playground, Map<String, HostPort> nodes, Optional<HostPort> links) {
  static final Setting<Boolean> PLAYGROUND =
      Setting.of(
          "playground",
          ValueTypes.bool(),
          "false",
          "lets the console put, get and delete rows with the caller's permissions; kv up and kv"
              + " demo turn it on",
          "in production, the admin port should be read-only unless writes are explicitly enabled");

  static final Setting<List<InitialNode>> NODES =
      Setting.of(
          "playground-nodes",
          ValueTypes.listOf(ValueTypes.initialNode()),
          "",
          "admin addresses of other nodes that the playground can query",
          "nodes do not exchange their admin addresses; kv up and kv demo set them");

  static final Setting<Optional<HostPort>> LINKS =
      Setting.of(
          "playground-links",
          ValueTypes.optionalHostPort(),
          "",
          "address of the demo process (kv demo --console) that can cut the network"
              + " links between this cluster's nodes",
          "only a cluster started for a demo can be partitioned");

  static final Section SECTION =
      new Section("Console", List.of(PLAYGROUND, NODES, LINKS), List.of());

  public ConsoleConfig {
    nodes = Collections.unmodifiableMap(new TreeMap<>(nodes));
  }

  static ConsoleConfig of(Values values) {
    Map<String, HostPort> nodes = new TreeMap<>();
    values.get(NODES).forEach(node -> nodes.put(node.id(), node.address()));
    return new ConsoleConfig(values.get(PLAYGROUND), nodes, values.get(LINKS));
  }
}
