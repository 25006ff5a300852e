package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.network.UnsupportedFaultException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.random.RandomGenerator;

/**
 * Routing through one address of 127.0.0.0/8 per link, which only Linux provides by default. It
 * covers the two cases that {@link ConnectRouting} cannot: the gRPC bundled with Ratis, which
 * releases 1 and 2 use, lacks proxy support; and gRPC resolves no names behind a proxy, so name
 * resolution faults would not affect it.
 */
final class LoopbackAliases implements NodeRouting {
  private final LinkProxies links;

  /** The first two octets. The second is random, so that two networks do not collide. */
  private final String prefix;

  private final List<String> nodes = new CopyOnWriteArrayList<>();
  private final Map<Integer, String> owners = new HashMap<>();

  LoopbackAliases(LinkProxies links, RandomGenerator random) {
    this.links = links;
    this.prefix = "127." + random.nextInt(1, 255) + ".";
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(new InetSocketAddress(prefix + "1.1", 0));
    } catch (IOException e) {
      throw new UnsupportedFaultException(
          "name-lost and servers of releases 1 and 2 need all of 127.0.0.0/8, as on Linux (%s); use other faults and releases, or a Linux container or virtual machine"
              .formatted(e.getMessage()));
    }
  }

  @Override
  public Map<String, String> addNode(String node) {
    nodes.add(node);
    owners.forEach((port, owner) -> listen(node, owner, port));
    return Map.of();
  }

  @Override
  public void addPorts(String node, List<Integer> ports) {
    for (int port : ports) {
      owners.put(port, node);
      nodes.stream().filter(from -> !from.equals(node)).forEach(from -> listen(from, node, port));
    }
  }

  private void listen(String from, String to, int port) {
    links.proxy(from, to, port).addAlias(new InetSocketAddress(resolve(from, to), port));
  }

  @Override
  public String resolve(String from, String to) {
    return from.equals(to)
        ? NodePlan.HOST
        : prefix + (nodes.indexOf(from) + 1) + "." + (nodes.indexOf(to) + 1);
  }
}
