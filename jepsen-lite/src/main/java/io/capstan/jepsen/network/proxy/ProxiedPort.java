package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.DroppedConnections;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.FixedRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.RecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;

/**
 * A TCP proxy through which one node reaches one port of another node.
 *
 * <p>Opening a connection requires the links in both directions. While either is cut, no connection
 * is accepted: about {@value #BACKLOG} attempts wait in the kernel's backlog, and the rest must
 * retry.
 *
 * <p>Confined to the network's event loop, except for the constructor.
 */
final class ProxiedPort {
  private static final int BACKLOG = 8;
  private static final int BUFFER_BYTES = 16 << 10;

  private final EventLoopGroup eventLoop;
  private final InetSocketAddress target;
  private final LinkGate toNode;
  private final LinkGate fromNode;
  private final Channel listener;
  private final Set<Pipe> pipes = new HashSet<>();

  /** Starts listening on {@code address}, and forwards connections to {@code target}. */
  ProxiedPort(
      EventLoopGroup eventLoop,
      InetSocketAddress address,
      InetSocketAddress target,
      LinkGate toNode,
      LinkGate fromNode) {
    this.eventLoop = eventLoop;
    this.target = target;
    this.toNode = toNode;
    this.fromNode = fromNode;
    this.listener =
        new ServerBootstrap()
            .group(eventLoop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
            .childOption(ChannelOption.RECVBUF_ALLOCATOR, oneBuffer())
            .childHandler(new Accepted())
            .bind(address)
            .syncUninterruptibly()
            .channel();
  }

  /** Accepts connections only while both links are open. Call whenever either link changes. */
  void followLinks() {
    listener.config().setAutoRead(toNode.isOpen() && fromNode.isOpen());
  }

  int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** Silently drops the established connections. New ones are not affected. */
  void dropConnections(DroppedConnections evidence) {
    pipes.forEach(pipe -> pipe.drop(evidence));
    pipes.clear();
  }

  private static RecvByteBufAllocator oneBuffer() {
    return new FixedRecvByteBufAllocator(BUFFER_BYTES).maxMessagesPerRead(1);
  }

  private final class Accepted extends ChannelInitializer<SocketChannel> {
    @Override
    protected void initChannel(SocketChannel opener) {
      var unused = connect().addListener((ChannelFuture connected) -> join(opener, connected));
    }
  }

  private ChannelFuture connect() {
    return new Bootstrap()
        .group(eventLoop)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
        .option(ChannelOption.RECVBUF_ALLOCATOR, oneBuffer())
        .handler(new ChannelInboundHandlerAdapter())
        .connect(target);
  }

  private void join(SocketChannel opener, ChannelFuture connected) {
    if (!connected.isSuccess()) {
      var unused = opener.close();
      return;
    }
    SocketChannel owner = (SocketChannel) connected.channel();
    attach(opener, new Pipe(toNode, owner));
    attach(owner, new Pipe(fromNode, opener));
    opener.read();
    owner.read();
  }

  private void attach(SocketChannel source, Pipe pipe) {
    source.pipeline().addLast(pipe);
    pipes.add(pipe);
    var unused = source.closeFuture().addListener(closed -> pipes.remove(pipe));
  }
}
