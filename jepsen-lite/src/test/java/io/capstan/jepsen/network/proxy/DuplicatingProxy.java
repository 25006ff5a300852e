package io.capstan.jepsen.network.proxy;

import io.capstan.runtime.Threads;
import io.grpc.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * A gRPC proxy in front of one node that delivers every data request twice. Each {@code
 * KeyValue.Pipeline} frame is sent twice on its stream, and each unary {@code KeyValue} call
 * becomes two calls. Other calls are forwarded once.
 *
 * <p>The client receives all responses to frames, but only the first call's response to a
 * duplicated unary call.
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class DuplicatingProxy implements AutoCloseable {
  private static final String DATA = "capstan.v1.KeyValue/";
  private static final String GET_CLUSTER = "capstan.v1.Admin/GetCluster";

  private final UnaryOperator<byte[]> clusterAnswer;
  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(
          1, Threads.daemon("doubling-proxy"), NioIoHandler.newFactory());
  private final MessageProxy proxy;
  private final AtomicLong doubled = new AtomicLong();
  private volatile boolean losesAnswers;

  /**
   * Starts the proxy on a free port.
   *
   * @param node a channel to the node; the caller closes it
   * @param clusterAnswer rewrites each serialized GetClusterResponse before it is sent to the
   *     client
   */
  public DuplicatingProxy(Channel node, UnaryOperator<byte[]> clusterAnswer) {
    this.clusterAnswer = clusterAnswer;
    this.proxy = new MessageProxy(eventLoop, () -> node, this::treatment);
  }

  private Treatment treatment(String method) {
    return new Treatment(
        () -> method.startsWith(DATA) ? twice() : Fate.ONCE,
        () -> method.startsWith(DATA) && losesAnswers ? Fate.LOST : Fate.ONCE,
        method.equals(GET_CLUSTER) ? clusterAnswer : UnaryOperator.identity());
  }

  private Fate twice() {
    doubled.incrementAndGet();
    return Fate.TWICE;
  }

  /** Sets whether responses to data requests are dropped. */
  public void loseAnswers(boolean lose) {
    losesAnswers = lose;
  }

  /** Returns the listening address, as {@code host:port}. */
  public String address() {
    return "127.0.0.1:" + proxy.address().getPort();
  }

  /** Returns the number of frames and calls duplicated so far. */
  public long doubled() {
    return doubled.get();
  }

  @Override
  public void close() {
    proxy.close();
    var unused = eventLoop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
