package io.capstan.jepsen.network.proxy;

import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.FixedRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.socket.ServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Consumer;

/**
 * The Netty operations of the proxies, whose sockets read one buffer at a time and only on request.
 */
@SuppressWarnings("FutureReturnValueIgnored") // addListener and sync return their receiver.
final class Sockets {
  private static final int BUFFER_BYTES = 16 << 10;

  private Sockets() {}

  static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  /** Starts listening. Must not be called from the event loop. */
  static ServerSocketChannel listen(
      EventLoopGroup eventLoop,
      InetSocketAddress address,
      int backlog,
      Consumer<SocketChannel> accepted) {
    return (ServerSocketChannel)
        new ServerBootstrap()
            .group(eventLoop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, backlog)
            // With SO_REUSEADDR, BSD may assign a port on which another program listens.
            .option(ChannelOption.SO_REUSEADDR, address.getPort() != 0)
            .childHandler(initializer(accepted))
            .bind(address)
            .syncUninterruptibly()
            .channel();
  }

  static ChannelFuture connect(EventLoopGroup eventLoop, InetSocketAddress target) {
    return new Bootstrap()
        .group(eventLoop)
        .channel(NioSocketChannel.class)
        .handler(initializer(socket -> {}))
        .connect(target);
  }

  private static ChannelInitializer<SocketChannel> initializer(Consumer<SocketChannel> next) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(SocketChannel socket) {
        socket
            .config()
            .setAutoRead(false)
            .setAllowHalfClosure(true)
            .setTcpNoDelay(true)
            .setAllocator(UnpooledByteBufAllocator.DEFAULT)
            .setRecvByteBufAllocator(
                new FixedRecvByteBufAllocator(BUFFER_BYTES).maxMessagesPerRead(1));
        next.accept(socket);
      }
    };
  }

  /** Closes a socket. A failure is ignored, because the socket is released anyway. */
  static void close(Channel socket) {
    whenDone(socket.close(), closed -> {});
  }

  static void closeOnFailure(ChannelFuture operation) {
    whenDone(operation, ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  /** Runs a task on the event loop, waits for it, and rethrows its exception. */
  static void runOn(EventLoopGroup eventLoop, Runnable task) {
    eventLoop.submit(task).syncUninterruptibly();
  }

  /** Rethrows the failure of an event loop task in a listener, so that Netty logs it. */
  static void logFailure(Future<?> task) {
    task.addListener(done -> {
      if (!done.isCancelled()) {
        done.sync();
      }
    });
  }

  /** Adds a listener, whose own exceptions Netty logs. */
  static void whenDone(ChannelFuture operation, ChannelFutureListener listener) {
    operation.addListener(listener);
  }
}
