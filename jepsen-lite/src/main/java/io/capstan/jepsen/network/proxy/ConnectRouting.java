package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.cluster.NodePlan;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Routing through one {@link ConnectProxy} per node, which needs no address but 127.0.0.1. */
final class ConnectRouting implements NodeRouting {
  private final LinkProxies links;

  /** The proxies for connections of nodes to themselves, by port. */
  private final Map<Integer, ProxiedPort> ownPorts = new ConcurrentHashMap<>();

  ConnectRouting(LinkProxies links) {
    this.links = links;
  }

  @Override
  public Map<String, String> addNode(String node) {
    if (!node.matches("\\p{Alnum}+(-+\\p{Alnum}+)*")) {
      // gRPC looks up a proxy only for valid host names, so this node could not be partitioned.
      throw new IllegalArgumentException("the node id " + node + " is not a valid host name");
    }
    return new ConnectProxy(links.eventLoop(), 0, port -> route(node, port)).systemProperties();
  }

  private Optional<ProxiedPort> route(String from, int port) {
    return links
        .ownerOf(port)
        .map(to -> to.equals(from) ? ownPorts.get(port) : links.proxy(from, to, port));
  }

  @Override
  public void addPorts(String node, List<Integer> ports) {
    ports.forEach(port -> ownPorts.put(port, links.faultFreeProxy(Sockets.loopback(port))));
  }

  @Override
  public String resolve(String from, String to) {
    return NodePlan.HOST;
  }
}
