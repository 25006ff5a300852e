package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Disturbance.Cut;
import io.capstan.jepsen.network.Disturbance.Delay;
import io.capstan.jepsen.network.DroppedConnections;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * User-space TCP proxies that model the links between nodes for their clients. A client colocated
 * with a node reaches each node at a dedicated loopback address, on that node's usual ports, where
 * a proxy forwards the connection. Requires all of 127.0.0.0/8 (Linux).
 *
 * <p>A cut behaves like an unplugged cable: connections stay open, nothing sent on the link
 * arrives, and neither end is notified. After healing, all sent data arrives in order, unless the
 * sender has reset the connection. Opening a connection requires the links in both directions.
 * Traffic between a client and its own node is never cut or delayed.
 *
 * <p>All proxies run on one event loop thread. Buffering is bounded for each direction of each
 * connection.
 *
 * <p>Thread safety: {@link #attach}, {@link #open} and {@link #close} must not be called
 * concurrently. Other methods may be called from any thread except the event loop.
 */
public final class ClientLinks implements AutoCloseable {
  private static final int NODES_MAX = 250;

  /** Second octet of every proxy address, chosen at random so that two networks do not collide. */
  private final int block;

  private final RandomGenerator random;
  private final Ticker ticker;
  private final boolean messages;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<MessageProxy> messageProxies = new ArrayList<>();
  private final List<ProxiedPort> proxies = new ArrayList<>(); // confined to the event loop
  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(
          1, Threads.daemon("proxy-network"), NioIoHandler.newFactory());
  private volatile Map<String, Place> places = Map.of();
  private volatile Map<Link, LinkGate> gates = Map.of();

  /** A node's number within proxy addresses, and the forwarding target of each of its ports. */
  private record Place(String node, int number, Map<Integer, InetSocketAddress> ports) {}

  /** Creates an empty set of byte-level links, which can be cut and delayed. */
  public ClientLinks(RandomGenerator random, Ticker ticker) {
    this(random, ticker, false);
  }

  /**
   * Creates an empty set of links.
   *
   * @param messages whether all connections use gRPC and individual messages can be dropped,
   *     duplicated and reordered; requires a second proxy for each proxied port
   */
  ClientLinks(RandomGenerator random, Ticker ticker, boolean messages) {
    this.messages = messages;
    this.block = random.nextInt(1, 255);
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
    if (places.containsKey(node) || places.size() == NODES_MAX) {
      throw new IllegalStateException(
          "cannot attach %s: already attached are %s, and the limit is %d nodes"
              .formatted(node, places.keySet(), NODES_MAX));
    }
    Place added = new Place(node, places.size() + 1, Map.copyOf(ports));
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
    Place more = new Place(node, existing.number(), Map.copyOf(ports));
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
    others.put(node, new Place(node, existing.number(), Map.copyOf(all)));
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
        .forEach(
            (port, target) -> {
              InetSocketAddress address = new InetSocketAddress(host(from, to), port);
              InetSocketAddress next =
                  messages ? startMessageProxy(target, toNode, fromNode) : target;
              ProxiedPort proxied = new ProxiedPort(eventLoop, address, next, toNode, fromNode);
              run(
                  () -> {
                    proxies.add(proxied);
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

  private String host(Place from, Place to) {
    return "127.%d.%d.%d".formatted(block, from.number(), to.number());
  }

  /** Implements {@link FaultyNetwork#hostBeside}. */
  public String hostBeside(String node, String other) {
    return host(place(node), place(other));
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
    run(
        () ->
            proxies.stream()
                .filter(proxy -> proxy.port() != sparedPort)
                .forEach(proxy -> proxy.dropConnections(dropped)));
    return dropped;
  }

  /** Removes all link faults and delivers buffered data immediately. */
  public void heal() {
    run(() -> gates.values().forEach(LinkGate::heal));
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
  EventLoopGroup eventLoop() {
    return eventLoop;
  }

  @Override
  public void close() {
    messageProxies.forEach(MessageProxy::close);
    channels.forEach(ManagedChannel::shutdownNow);
    var unused = eventLoop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  /** Runs a task on the event loop, to which the gates are confined, and waits for it. */
  private void run(Runnable task) {
    var unused = eventLoop.submit(task).syncUninterruptibly();
  }
}
