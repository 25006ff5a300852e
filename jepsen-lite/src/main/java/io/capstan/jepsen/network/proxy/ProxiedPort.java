package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.DroppedConnections;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.ServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A TCP proxy through which one node and its colocated clients reach one port of another node.
 * Clients connect to its {@link #address}; the node's connections come from a {@link ConnectProxy}
 * or an alias.
 *
 * <p>Opening a connection requires the links in both directions. While either is cut, no connection
 * is forwarded, and a tunnel gets no response. The kernel still accepts about {@value #BACKLOG}
 * direct connections, which wait in its backlog.
 *
 * <p>Confined to the network's event loop, except for the constructor, {@link #address} and {@link
 * #addAlias}.
 */
final class ProxiedPort {
  private static final int BACKLOG = 8;

  private final EventLoopGroup eventLoop;
  private final InetSocketAddress target;
  private final LinkGate toNode;
  private final LinkGate fromNode;
  private final ServerSocketChannel listener;
  private final List<ServerSocketChannel> aliases = new ArrayList<>();
  private final Set<Pipe> pipes = new HashSet<>();
  private final Set<SocketChannel> nodeSockets = new HashSet<>();

  /** The tunnels that wait for the links to heal, each with the action that forwards it. */
  private final Map<SocketChannel, Runnable> waiting = new LinkedHashMap<>();

  /** Starts listening on a free port, and forwards connections to {@code target}. */
  ProxiedPort(
      EventLoopGroup eventLoop, InetSocketAddress target, LinkGate toNode, LinkGate fromNode) {
    this.eventLoop = eventLoop;
    this.target = target;
    this.toNode = toNode;
    this.fromNode = fromNode;
    this.listener =
        Sockets.listen(
            eventLoop, Sockets.loopback(0), BACKLOG, opener -> forward(opener, () -> {}));
  }

  InetSocketAddress address() {
    return listener.localAddress();
  }

  /**
   * Adds one of the {@link LoopbackAliases} to the addresses that accept the node's connections.
   */
  void addAlias(InetSocketAddress address) {
    ServerSocketChannel alias =
        Sockets.listen(
            eventLoop,
            address,
            BACKLOG,
            opener -> {
              track(opener);
              forward(opener, () -> {});
            });
    Sockets.runOn(
        eventLoop,
        () -> {
          aliases.add(alias);
          followLinks();
        });
  }

  /** Accepts connections only while both links are open. Call whenever either link changes. */
  void followLinks() {
    listener.config().setAutoRead(isOpen());
    aliases.forEach(alias -> alias.config().setAutoRead(isOpen()));
    if (isOpen()) {
      List<Runnable> due = List.copyOf(waiting.values());
      waiting.clear();
      due.forEach(Runnable::run);
    }
  }

  private boolean isOpen() {
    return toNode.isOpen() && fromNode.isOpen();
  }

  /**
   * Takes over a connection that has requested this port.
   *
   * @param confirm tells the opener that the connection is established
   */
  void tunnel(SocketChannel opener, Runnable confirm) {
    track(opener);
    if (isOpen()) {
      forward(opener, confirm);
    } else {
      waiting.put(opener, () -> forward(opener, confirm));
      opener.read(); // An opener that gives up must not reach the node after healing.
    }
  }

  private void track(SocketChannel opener) {
    nodeSockets.add(opener);
    Sockets.whenDone(
        opener.closeFuture(),
        closed -> {
          nodeSockets.remove(opener);
          waiting.remove(opener);
        });
  }

  /** Returns true if the node itself, rather than a client, has a connection open. */
  boolean isNodeConnected() {
    return nodeSockets.stream().anyMatch(opener -> !opener.isInputShutdown());
  }

  /** Silently drops the established connections. New ones are not affected. */
  void dropConnections(DroppedConnections evidence) {
    pipes.forEach(pipe -> pipe.drop(evidence));
    pipes.clear();
  }

  private void forward(SocketChannel opener, Runnable confirm) {
    Sockets.whenDone(
        Sockets.connect(eventLoop, target), connected -> join(opener, connected, confirm));
  }

  private void join(SocketChannel opener, ChannelFuture connected, Runnable confirm) {
    SocketChannel owner = (SocketChannel) connected.channel();
    if (!connected.isSuccess() || !opener.isOpen()) {
      Sockets.close(opener);
      Sockets.close(owner);
      return;
    }
    attach(opener, new Pipe(toNode, owner));
    attach(owner, new Pipe(fromNode, opener));
    confirm.run();
    opener.read();
    owner.read();
  }

  private void attach(SocketChannel source, Pipe pipe) {
    source.pipeline().addLast(pipe);
    pipes.add(pipe);
    Sockets.whenDone(source.closeFuture(), closed -> pipes.remove(pipe));
  }
}
