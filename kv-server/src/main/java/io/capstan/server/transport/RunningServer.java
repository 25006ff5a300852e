package io.capstan.server.transport;

import io.grpc.Server;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import io.grpc.protobuf.services.HealthStatusManager;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** A started gRPC server. Thread-safe. */
public final class RunningServer implements AutoCloseable {
  private final Server server;
  private final HealthStatusManager health;
  private final EventLoopGroup eventLoops;

  RunningServer(Server server, HealthStatusManager health, EventLoopGroup eventLoops) {
    this.server = server;
    this.health = health;
    this.eventLoops = eventLoops;
    setServing(false);
  }

  /** Returns the bound port, which is the actual port if 0 was requested. */
  public int port() {
    return server.getPort();
  }

  /** Returns the {@code host:port} at which this process can connect to the server. */
  public String localAddress() {
    InetAddress bound = ((InetSocketAddress) server.getListenSockets().get(0)).getAddress();
    InetAddress host = bound.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bound;
    return NetUtil.toSocketAddressString(host.getHostAddress(), port());
  }

  /** Sets the status that the gRPC health service reports for the whole server. */
  public void setServing(boolean serving) {
    health.setStatus(
        HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
        serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
  }

  /** Stops accepting calls, and returns true if those in flight finish within the timeout. */
  public boolean drain(Duration timeout) throws InterruptedException {
    if (!server.isShutdown()) {
      health.enterTerminalState();
      server.shutdown();
    }
    return server.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Cancels all calls immediately, without waiting. */
  @Override
  public void close() {
    if (!server.isShutdown()) {
      health.enterTerminalState();
    }
    server.shutdownNow();
    var unused = eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
