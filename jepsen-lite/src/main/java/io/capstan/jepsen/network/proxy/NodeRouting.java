package io.capstan.jepsen.network.proxy;

import java.util.List;
import java.util.Map;

/** A way to make unmodified nodes open their connections through {@link LinkProxies}. */
sealed interface NodeRouting permits ConnectRouting, LoopbackAliases {
  /** Routes a new node's outgoing connections, and returns the system properties that it needs. */
  Map<String, String> addNode(String node);

  /** Routes the connections of all present and future nodes to these ports of a node. */
  void addPorts(String node, List<Integer> ports);

  /** Returns the IP address to which one node resolves the name of another, or its own. */
  String resolve(String from, String to);
}
