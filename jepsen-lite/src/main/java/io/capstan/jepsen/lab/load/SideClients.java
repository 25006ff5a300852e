package io.capstan.jepsen.lab.load;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.transport.ChannelFactory;
import java.util.ArrayList;
import java.util.List;

/**
 * Clients on one side of a partition, one per node, each with the same connectivity as its node.
 * Any thread may use the clients; only one may close them.
 */
public final class SideClients implements AutoCloseable {
  private static final RequestOptions ONE =
      RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withQuorum(Quorum.ONE);

  private final List<CapstanClient> clients = new ArrayList<>();
  private final List<ChannelFactory> channels = new ArrayList<>();

  public SideClients(List<String> nodes, LabCluster cluster, ProxyNetwork network) {
    for (String node : nodes) {
      ChannelFactory beside = network.channelsBeside(node);
      channels.add(beside);
      clients.add(
          CapstanClient.builder()
              .seeds(cluster.nodes().addresses())
              .prefer(node)
              .clientChannels(beside)
              .build());
    }
  }

  List<CapstanClient> all() {
    return List.copyOf(clients);
  }

  /** Returns the client's EVENTUAL keyspace at quorum ONE. */
  static AsyncKeyspace atQuorumOne(CapstanClient client) {
    return client.keyspaceAsync("eventual").with(ONE);
  }

  @Override
  public void close() {
    clients.forEach(CapstanClient::close);
    channels.forEach(ChannelFactory::close);
  }
}
