package io.capstan.jepsen.lab.region;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.jepsen.store.capstan.Regions;
import io.capstan.transport.ChannelFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A cluster in three distant regions, with a client in each. Leaders prefer the first region, which
 * is called home. Thread-safe, except for changes of the membership and {@link #close}.
 */
public final class RegionalCluster implements AutoCloseable {
  static final int SHARDS = 2;
  static final int HINT_ROWS_MAX = 4_000;

  private static final RequestOptions LOCAL =
      RequestOptions.DEFAULT.withLevel(Level.SESSION).withQuorum(Quorum.LOCAL_MAJORITY);
  private static final Map<String, String> SETTINGS =
      Map.of(
          "strong-shards",
          "" + SHARDS,
          "http-api",
          "true",
          "eventual-hint-rows-max",
          "" + HINT_ROWS_MAX);

  final RegionLayout layout;
  final ProxyNetwork network;
  final LabCluster lab;
  final ClusterProbe probe;
  private final Map<String, ChannelFactory> channels = new ConcurrentHashMap<>();
  private final Map<String, CapstanClient> clients = new ConcurrentHashMap<>();

  /**
   * Starts the nodes on an empty network, which the caller closes afterward.
   *
   * @param withLast whether the last region is among the founders
   */
  public RegionalCluster(
      Path directory, ProxyNetwork network, RegionLayout layout, boolean withLast) {
    if (layout.regions().size() != 3 || layout.nodesIn(layout.regions().get(0)).size() < 3) {
      throw new IllegalArgumentException(
          "the layout is %s; specify three regions, with at least three nodes in the first"
              .formatted(layout));
    }
    this.layout = layout;
    this.network = network.inRegions(layout);
    int founders = layout.nodeCount() - (withLast ? 0 : layout.nodesIn(last()).size());
    this.lab = new LabCluster(directory, "regions", founders, SETTINGS, network);
    this.probe = new ClusterProbe(lab.nodes(), Duration.ofSeconds(2));
  }

  /** Sets the leader preference, and blocks until all leaders are at home. */
  public void preferHome() {
    var started = layout.nodeRegions().subList(0, lab.nodes().nodes().size());
    Regions.preferLeaders(lab.client(), probe, new RegionLayout(started, Optional.empty()));
  }

  String home() {
    return layout.regions().get(0);
  }

  String second() {
    return layout.regions().get(1);
  }

  String last() {
    return layout.regions().get(2);
  }

  /** Creates a client in a region. The caller closes it. */
  CapstanClient newClient(String region) {
    return CapstanClient.builder()
        .seeds(lab.nodes().addresses())
        .region(region)
        .clientChannels(
            channels.computeIfAbsent(layout.nodesIn(region).get(0), network::channelsBeside))
        .build();
  }

  CapstanClient client(String region) {
    return clients.computeIfAbsent(region, this::newClient);
  }

  /** Returns the EVENTUAL keyspace at a region's majority, in a new session. */
  Keyspace local(String region) {
    return local(client(region));
  }

  static Keyspace local(CapstanClient client) {
    return client.keyspace("eventual").with(LOCAL).in(client.newSession());
  }

  Keyspace strong(String region) {
    return client(region).keyspace("strong").with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
  }

  ClusterView view() {
    return Retried.get(
        "the cluster view is available",
        () -> lab.client().admin().latestCluster().toCompletableFuture().join());
  }

  /** Cuts off a region's nodes and clients, without closing a connection. */
  void cut(String region) {
    network.disturb(network.linksAround(region), new Disturbance.Cut());
  }

  /** Reports the stalls of the proxies and the exits of nodes to the seed's liveness verdict. */
  public void reportTo(LabContext context) {
    context.liveness().watch(network);
    var unused = lab.watchedBy(context);
  }

  @Override
  public void close() {
    clients.values().forEach(CapstanClient::close);
    channels.values().forEach(ChannelFactory::close);
    lab.close();
  }
}
