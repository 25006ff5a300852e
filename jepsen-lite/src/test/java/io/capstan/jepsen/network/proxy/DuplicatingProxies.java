package io.capstan.jepsen.network.proxy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A {@link DuplicatingProxy} in front of each node of a cluster. The proxies replace the node
 * addresses in GetCluster responses with their own, so a client seeded with them never bypasses
 * them.
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class DuplicatingProxies implements AutoCloseable {
  private final ChannelFactory channels = new PlaintextChannels(1);
  private final Map<String, DuplicatingProxy> byNode = new ConcurrentHashMap<>();
  private final List<String> nodes;

  /**
   * Starts a proxy for each node.
   *
   * @param nodes the nodes' advertised addresses, as {@code host:port}
   */
  public DuplicatingProxies(List<String> nodes) {
    this.nodes = List.copyOf(nodes);
    for (String address : nodes) {
      byNode.put(address, new DuplicatingProxy(channels.open(address), this::readdress));
    }
  }

  /** Returns the proxy addresses, in node order. */
  public List<String> addresses() {
    return nodes.stream().map(this::proxyOf).toList();
  }

  /** Sets whether responses to data requests are dropped. */
  public void loseAnswers(boolean lose) {
    byNode.values().forEach(proxy -> proxy.loseAnswers(lose));
  }

  /** Returns the number of frames and calls delivered twice. */
  public long doubled() {
    return byNode.values().stream().mapToLong(DuplicatingProxy::doubled).sum();
  }

  @Override
  public void close() {
    byNode.values().forEach(DuplicatingProxy::close);
    channels.close();
  }

  /** Returns the proxy address for a node address, or the same address if it has no proxy. */
  private String proxyOf(String address) {
    DuplicatingProxy proxy = byNode.get(address);
    return proxy == null ? address : proxy.address();
  }

  private byte[] readdress(byte[] response) {
    try {
      GetClusterResponse.Builder cluster = GetClusterResponse.parseFrom(response).toBuilder();
      for (Node.Builder node : cluster.getNodesBuilderList()) {
        node.setAddress(proxyOf(node.getAddress()));
      }
      return cluster.build().toByteArray();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("the node's response is not a GetClusterResponse", e);
    }
  }
}
