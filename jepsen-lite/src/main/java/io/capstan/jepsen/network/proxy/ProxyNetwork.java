package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.DroppedConnections;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.NamedChannels;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A user-space network in which nodes reach each other through the same {@link ClientLinks} proxies
 * as their colocated clients. It needs no privileges, but the nodes must be Java processes, because
 * each is given its own hosts file.
 *
 * <p>Thread safety: see {@link FaultyNetwork}. Must not be called from the network's event loop.
 */
public final class ProxyNetwork implements FaultyNetwork {
  private static final String DOMAIN = ".capstan.test"; // Reserved by RFC 6761.

  private static final String LOOPBACK = "localhost";

  private final ClientLinks links;
  private final Canaries canaries;
  private final boolean anyClient;
  private volatile boolean proxiesAllClients;
  private volatile Map<String, NodePlan> plans = Map.of();

  /** Nodes whose host names the other nodes cannot resolve. */
  private volatile Set<String> unresolvable = Set.of();

  /**
   * Creates a network without nodes.
   *
   * @param ticker the clock for delays and canaries
   * @param messages whether individual messages can be dropped, duplicated and reordered, which
   *     requires a second proxy for each port of each node
   */
  public ProxyNetwork(RandomGenerator random, Ticker ticker, boolean messages) {
    this(random, ticker, messages, false);
  }

  private ProxyNetwork(RandomGenerator random, Ticker ticker, boolean messages, boolean anyClient) {
    this.anyClient = anyClient;
    this.links = new ClientLinks(random, ticker, messages);
    this.canaries = new Canaries(links.eventLoop(), ticker);
  }

  /**
   * Creates an empty network whose nodes advertise addresses that any client on this machine can
   * resolve. Link faults do not affect such clients.
   */
  public static ProxyNetwork forAnyClient(RandomGenerator random, Ticker ticker) {
    return new ProxyNetwork(random, ticker, false, true);
  }

  @Override
  public String name() {
    return "proxy";
  }

  private String nameOf(String node) {
    return anyClient ? spelling(plans.size() + 1) : node + DOMAIN;
  }

  /**
   * Returns a distinct spelling of {@code localhost}, with an uppercase letter for each set bit of
   * the number. The nodes' hosts files distinguish the spellings; the system resolver does not.
   */
  private static String spelling(int number) {
    StringBuilder name = new StringBuilder(LOOPBACK);
    for (int i = 0; i < name.length(); i++) {
      if ((number >> i & 1) == 1) {
        name.setCharAt(i, Character.toUpperCase(name.charAt(i)));
      }
    }
    return name.toString();
  }

  /** Starts the proxies between the new node and each earlier node, in both directions. */
  @Override
  public NodePlan attach(NodePlan plan) {
    NodePlan named = plan.named(nameOf(plan.id()), plan.directory().resolve("hosts"));
    links.attach(
        plan.id(),
        Map.of(
            plan.ports().client(), loopback(plan.ports().client()),
            plan.ports().raft(), loopback(plan.ports().raft()),
            canaries.address().getPort(), canaries.address()));
    for (String other : plans.keySet()) {
      startCanaries(new Link(plan.id(), other));
      startCanaries(new Link(other, plan.id()));
    }
    Map<String, NodePlan> more = new LinkedHashMap<>(plans);
    more.put(plan.id(), named);
    plans = Map.copyOf(more);
    plans.values().forEach(this::writeTable);
    return named;
  }

  @Override
  public NodePlan move(NodePlan plan, NodePlan.Ports ports) {
    links.open(
        plan.id(),
        Map.of(ports.client(), loopback(ports.client()), ports.raft(), loopback(ports.raft())));
    return plan.with(ports);
  }

  private static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  private void startCanaries(Link link) {
    String host = links.hostBeside(link.from(), link.to());
    canaries.start(link, new InetSocketAddress(host, canaries.address().getPort()));
  }

  private void writeTable(NodePlan plan) {
    Map<String, String> resolvable = new TreeMap<>(seenFrom(plan.id()).addresses());
    plans.values().stream()
        .filter(other -> unresolvable.contains(other.id()) && !other.id().equals(plan.id()))
        .forEach(other -> resolvable.remove(other.host()));
    new HostsTable(resolvable).write(plan.hostsFile().orElseThrow());
  }

  @Override
  public synchronized void forget(String node) {
    unresolvable = Set.of(node);
    plans.values().forEach(this::writeTable);
  }

  private HostsTable seenFrom(String node) {
    Map<String, String> addresses = new TreeMap<>();
    for (NodePlan other : plans.values()) {
      addresses.put(other.host(), hostBeside(node, other.id()));
    }
    return new HostsTable(addresses);
  }

  @Override
  public ChannelFactory channels() {
    return new NamedChannels(host -> host.endsWith(DOMAIN) ? NodePlan.HOST : host);
  }

  /**
   * Returns a channel factory for a client colocated with a node. It connects to that node directly
   * and to the others through the node's links. The caller closes it.
   */
  public ChannelFactory channelsBeside(String node) {
    return new NamedChannels(host -> seenFrom(node).addressOf(host));
  }

  @Override
  public String hostBeside(String node, String other) {
    String host = links.hostBeside(node, other);
    return node.equals(other) ? NodePlan.HOST : host;
  }

  /**
   * Routes clients through a proxy even to their own node, so that {@link #dropConnections} affects
   * all of their connections.
   */
  public void proxyAllClients() {
    proxiesAllClients = true;
  }

  @Override
  public String clientHostBeside(String node, String other) {
    return proxiesAllClients ? links.hostBeside(node, other) : hostBeside(node, other);
  }

  @Override
  public DroppedConnections dropConnections() {
    return links.dropConnectionsExcept(canaries.address().getPort());
  }

  @Override
  public Set<Link> links() {
    return links.links();
  }

  /** Applies a fault to the given links. No further bytes pass once a link is cut. */
  @Override
  public void disturb(Collection<Link> disturbed, Disturbance how) {
    links.disturb(disturbed, how);
  }

  @Override
  public synchronized void heal() {
    links.heal();
    canaries.healed();
    if (!unresolvable.isEmpty()) {
      unresolvable = Set.of();
      plans.values().forEach(this::writeTable);
    }
  }

  @Override
  public Map<Link, Canary> canaries() {
    return canaries.newest();
  }

  @Override
  public Map<Link, Long> messagesHit() {
    return links.messagesHit();
  }

  @Override
  public void close() {
    canaries.close();
    links.close();
  }
}
