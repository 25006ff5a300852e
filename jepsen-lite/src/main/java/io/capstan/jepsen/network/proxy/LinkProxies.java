package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Disturbance.Cut;
import io.capstan.jepsen.network.Disturbance.Delay;
import io.capstan.jepsen.network.DroppedConnections;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.MappedChannels;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * User-space TCP proxies that model the links between nodes. Each port of each node has one proxy
 * per source node, on its own port of 127.0.0.1.
 *
 * <p>A cut behaves like an unplugged cable: connections stay open, nothing sent on the link
 * arrives, and neither end is notified. After healing, all sent data arrives in order, unless the
 * sender has reset the connection. Opening a connection requires the links in both directions.
 * Traffic between a client and its own node is never cut or delayed.
 *
 * <p>All proxies run on one event loop thread. Buffering is bounded for each direction of each
 * connection, and so is each link's work in one iteration of the loop.
 *
 * <p>Thread safety: {@link #attach}, {@link #open} and {@link #close} must not be called
 * concurrently. Other methods may be called from any thread except the event loop.
 */
public final class LinkProxies implements AutoCloseable {
  private final RandomGenerator random;
  private final Ticker ticker;
  private final boolean messages;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<MessageProxy> messageProxies = new ArrayList<>();
  private final Map<Route, ProxiedPort> proxies = new ConcurrentHashMap<>();
  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(
          1, ThreadPriority.raised(Threads.daemon("proxy-network")), NioIoHandler.newFactory());
  private volatile boolean proxiesAllClients;
  private volatile Map<String, Place> places = Map.of();
  private volatile Map<Link, LinkGate> gates = Map.of();

  /** A node and the forwarding target of each of its ports. */
  private record Place(String node, Map<Integer, InetSocketAddress> ports) {}

  private record Route(String from, String to, int port) {}

  /** Creates an empty set of byte-level links, which can be cut and delayed. */
  public LinkProxies(RandomGenerator random, Ticker ticker) {
    this(random, ticker, false);
  }

  /**
   * Creates an empty set of links.
   *
   * @param messages whether all connections use gRPC and individual messages can be dropped,
   *     duplicated and reordered; requires a second proxy for each proxied port
   */
  LinkProxies(RandomGenerator random, Ticker ticker, boolean messages) {
    this.messages = messages;
    this.random = Randoms.seeded(random.nextLong());
    this.ticker = ticker;
  }

  /**
   * Adds a node. Starts proxies to its ports for its own clients and those of all earlier nodes,
   * and proxies to the earlier nodes' ports for its clients.
   *
   * @param ports the forwarding target for each port number
   */
  public void attach(String node, Map<Integer, InetSocketAddress> ports) {
    if (places.containsKey(node)) {
      throw new IllegalStateException(node + " is already attached");
    }
    Place added = new Place(node, Map.copyOf(ports));
    listen(added, added, newGate(), newGate());
    Map<Link, LinkGate> moreGates = new LinkedHashMap<>(gates);
    for (Place other : places.values()) {
      moreGates.putAll(connect(other, added));
    }
    Map<String, Place> morePlaces = new LinkedHashMap<>(places);
    morePlaces.put(node, added);
    gates = Map.copyOf(moreGates);
    places = Map.copyOf(morePlaces);
  }

  /** Starts proxies for additional ports of an attached node. */
  public void open(String node, Map<Integer, InetSocketAddress> ports) {
    Place existing = place(node);
    Place more = new Place(node, Map.copyOf(ports));
    for (Place other : places.values()) {
      if (other.equals(existing)) {
        listen(more, more, newGate(), newGate());
      } else {
        String from = other.node();
        listen(other, more, gate(new Link(from, node)), gate(new Link(node, from)));
      }
    }
    Map<Integer, InetSocketAddress> all = new LinkedHashMap<>(existing.ports());
    all.putAll(ports);
    Map<String, Place> others = new LinkedHashMap<>(places);
    others.put(node, new Place(node, Map.copyOf(all)));
    places = Map.copyOf(others);
  }

  private Map<Link, LinkGate> connect(Place one, Place another) {
    LinkGate toAnother = newGate();
    LinkGate toOne = newGate();
    listen(one, another, toAnother, toOne);
    listen(another, one, toOne, toAnother);
    return Map.of(
        new Link(one.node(), another.node()), toAnother,
        new Link(another.node(), one.node()), toOne);
  }

  private LinkGate newGate() {
    return new LinkGate(eventLoop.next(), ticker, Randoms.seeded(random.nextLong()));
  }

  private void listen(Place from, Place to, LinkGate toNode, LinkGate fromNode) {
    to.ports()
        .forEach((port, target) -> {
          InetSocketAddress next = messages ? startMessageProxy(target, toNode, fromNode) : target;
          ProxiedPort proxied = new ProxiedPort(eventLoop, next, toNode, fromNode);
          run(() -> {
            proxies.put(new Route(from.node(), to.node(), port), proxied);
            toNode.watch(proxied::followLinks);
            fromNode.watch(proxied::followLinks);
            proxied.followLinks(); // The links may already be cut.
          });
        });
  }

  /** Starts a message-level proxy in front of {@code target} and returns the proxy's address. */
  private InetSocketAddress startMessageProxy(
      InetSocketAddress target, LinkGate toNode, LinkGate fromNode) {
    ManagedChannel channel = channelTo(target);
    channels.add(channel);
    Treatment own = new Treatment(toNode.fates(), fromNode.fates(), UnaryOperator.identity());
    Treatment canaries =
        new Treatment(
            toNode.fates()::uncounted, fromNode.fates()::uncounted, UnaryOperator.identity());
    MessageProxy proxy =
        new MessageProxy(
            eventLoop,
            () -> {
              channel.resetConnectBackoff(); // A new call expects a new connection attempt.
              return channel;
            },
            method -> method.equals(Canaries.METHOD) ? canaries : own);
    messageProxies.add(proxy);
    return proxy.address();
  }

  private ManagedChannel channelTo(InetSocketAddress target) {
    return NettyChannelBuilder.forAddress(target)
        .eventLoopGroup(eventLoop)
        .channelType(NioSocketChannel.class)
        .executor(eventLoop)
        .usePlaintext()
        .disableRetry()
        .maxInboundMessageSize(MessageProxy.MESSAGE_BYTES_MAX)
        .build();
  }

  /** Returns the proxy from one node to a port of another. May be called from the event loop. */
  ProxiedPort proxy(String from, String to, int port) {
    ProxiedPort proxy = proxies.get(new Route(from, to, port));
    if (proxy == null) {
      throw new IllegalArgumentException(
          "no route from %s to port %d of %s".formatted(from, port, to));
    }
    return proxy;
  }

  /** Returns a proxy to {@code target} that no fault affects. */
  ProxiedPort faultFreeProxy(InetSocketAddress target) {
    return new ProxiedPort(eventLoop, target, newGate(), newGate());
  }

  /** Returns the node that has a port. May be called from the event loop. */
  Optional<String> ownerOf(int port) {
    return places.values().stream()
        .filter(place -> place.ports().containsKey(port))
        .map(Place::node)
        .findAny();
  }

  /** Implements {@link FaultyNetwork#channelsBeside}. No two nodes may have the same port. */
  public ChannelFactory channelsBeside(String node) {
    return new MappedChannels(advertised -> addressBeside(node, advertised));
  }

  /** Routes clients through a proxy even to their own node. */
  void proxyAllClients() {
    proxiesAllClients = true;
  }

  /** Returns the {@code host:port} at which a client of {@code node} reaches an advertised one. */
  String addressBeside(String node, String advertised) {
    int port = Integer.parseInt(advertised.substring(advertised.lastIndexOf(':') + 1));
    InetSocketAddress address = place(node).ports().get(port);
    if (address == null || proxiesAllClients) {
      String owner =
          ownerOf(port)
              .orElseThrow(
                  () -> new IllegalArgumentException("no node has the address " + advertised));
      address = proxy(node, owner, port).address();
    }
    return address.getAddress().getHostAddress() + ":" + address.getPort();
  }

  /** Implements {@link FaultyNetwork#isConnected}. */
  boolean isConnected(Link link) {
    List<ProxiedPort> ports =
        place(link.to()).ports().keySet().stream()
            .map(port -> proxy(link.from(), link.to(), port))
            .toList();
    return eventLoop
        .submit(() -> ports.stream().anyMatch(ProxiedPort::isNodeConnected))
        .syncUninterruptibly()
        .getNow();
  }

  private Place place(String node) {
    Place place = places.get(node);
    if (place == null) {
      throw new IllegalArgumentException("no node " + node + "; there are " + places.keySet());
    }
    return place;
  }

  public Set<Link> links() {
    return gates.keySet();
  }

  /**
   * Implements {@link FaultyNetwork#disturb}. No further bytes pass once a link is cut.
   *
   * @throws UnsupportedFaultException if a message-level fault is requested on byte-level links
   */
  public void disturb(Collection<Link> links, Disturbance how) {
    List<LinkGate> disturbed = links.stream().map(this::gate).toList();
    if (!messages && !(how instanceof Cut) && !(how instanceof Delay)) {
      throw new UnsupportedFaultException(
          "a byte-level proxy cannot inject " + how + ": it does not parse messages");
    }
    run(() -> disturbed.forEach(gate -> gate.disturb(how)));
  }

  /** Implements {@link FaultyNetwork#dropConnections} for all ports but one. */
  DroppedConnections dropConnectionsExcept(int sparedPort) {
    DroppedConnections dropped = new DroppedConnections();
    run(() ->
        proxies.entrySet().stream()
            .filter(proxy -> proxy.getKey().port() != sparedPort)
            .forEach(proxy -> proxy.getValue().dropConnections(dropped)));
    return dropped;
  }

  /** Sets the one-way latency of a link, which is not a fault and outlasts {@link #heal}. */
  void setLatency(Link link, Duration latency) {
    run(() -> gate(link).setLatency(latency));
  }

  /** Removes all link faults and delivers the data that they have held back. */
  public void heal() {
    heal(links());
  }

  void heal(Collection<Link> links) {
    run(() -> links.forEach(link -> gate(link).heal()));
  }

  /** Implements {@link FaultyNetwork#messagesHit}. */
  Map<Link, Long> messagesHit() {
    Map<Link, Long> hit = new LinkedHashMap<>();
    if (messages) {
      gates.forEach((link, gate) -> hit.put(link, gate.fates().hit()));
    }
    return hit;
  }

  private LinkGate gate(Link link) {
    LinkGate gate = gates.get(link);
    if (gate == null) {
      throw new IllegalArgumentException("no link " + link + "; there are " + gates.keySet());
    }
    return gate;
  }

  /** Returns the single-threaded event loop that runs all proxies. */
  public EventLoopGroup eventLoop() {
    return eventLoop;
  }

  @Override
  public void close() {
    messageProxies.forEach(MessageProxy::close);
    channels.forEach(ManagedChannel::shutdownNow);
    Sockets.logFailure(eventLoop.shutdownGracefully(0, 0, TimeUnit.SECONDS));
  }

  /** Runs a task on the event loop, to which the gates are confined, and waits for it. */
  private void run(Runnable task) {
    Sockets.runOn(eventLoop, task);
  }
}
