package io.capstan.jepsen.lab;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.nemesis.ProxyNetwork;
import io.capstan.transport.ChannelFactory;
import java.util.ArrayList;
import java.util.List;

/**
 * Clients on one side of a partition, one beside each node: each reaches what its node reaches.
 *
 * <p>Thread safety: any thread may use the clients; one closes them.
 */
final class SideClients implements AutoCloseable {
  private static final RequestOptions ONE =
      RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withQuorum(Quorum.ONE);

  private final List<CapstanClient> clients = new ArrayList<>();
  private final List<ChannelFactory> channels = new ArrayList<>();

  SideClients(List<String> nodes, LabCluster cluster, ProxyNetwork network) {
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

  List<CapstanClient> each() {
    return List.copyOf(clients);
  }

  /** The EVENTUAL keyspace, as a client uses it at quorum ONE. */
  static AsyncKeyspace atOne(CapstanClient client) {
    return client.keyspaceAsync("eventual").with(ONE);
  }

  @Override
  public void close() {
    clients.forEach(CapstanClient::close);
    channels.forEach(ChannelFactory::close);
  }
}
