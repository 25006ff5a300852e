package io.capstan.jepsen.lab.feed;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.proxy.LinkProxies;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The locations of clients: beside each node, and at a remote site that can be cut off from all
 * nodes. Owns the clients that it creates. Not thread-safe.
 */
final class Sites implements AutoCloseable {
  static final String REMOTE = "remote";
  private static final String CLUSTER = "cluster";

  private final CapstanTarget target;
  private final Duration timeout;
  private final LinkProxies uplink = new LinkProxies(Randoms.system(), Ticker.system());
  private final ChannelFactory remoteChannels = uplink.channelsBeside(REMOTE);
  private final List<CapstanClient> clients = new ArrayList<>();

  Sites(CapstanTarget target, Duration timeout) {
    this.target = target;
    this.timeout = timeout;
    Map<Integer, InetSocketAddress> ports = new HashMap<>();
    for (String address : target.addresses()) {
      int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
      ports.put(port, new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }
    uplink.attach(CLUSTER, ports);
    uplink.attach(REMOTE, Map.of());
  }

  List<String> nodes() {
    return target.nodes().stream().map(Node::id).toList();
  }

  /** Creates a client at {@link #REMOTE}, or beside the node with the given id. */
  CapstanClient client(String site) {
    return client(site, CapstanClient.builder());
  }

  CapstanClient client(String site, CapstanClient.Builder options) {
    CapstanClient client =
        site.equals(REMOTE)
            ? options
                .seeds(target.addresses())
                .deadline(timeout)
                .clientChannels(remoteChannels)
                .build()
            : target.colocatedClient(site, options);
    clients.add(client);
    return client;
  }

  /** Silently stops all traffic of the remote site while a task runs. */
  void whileRemoteIsCutOff(Runnable task) {
    uplink.disturb(uplink.links(), new Disturbance.Cut());
    try {
      task.run();
    } finally {
      uplink.heal();
    }
  }

  @Override
  public void close() {
    clients.forEach(CapstanClient::close);
    remoteChannels.close();
    uplink.close();
  }
}
