package io.capstan.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PlaintextChannelsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @Test
  void aCallReachesTheServer() throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0)).build().start();
    try (ChannelFactory channels = new PlaintextChannels(1)) {
      // A server without services answers that it does not know the method.
      assertEquals(
          Failure.VERSION_UNSUPPORTED,
          failureOf(channels.open("127.0.0.1:" + server.getPort())).failure());
    } finally {
      server.shutdownNow();
    }
  }

  /** A connection that starts on a stopped event loop logs errors, and its channel never ends. */
  @Test
  void channelsThatAreClosedWhileTheyConnectTerminate() throws IOException, InterruptedException {
    try (var server = new ServerSocket(0, 1000, LOOPBACK)) {
      for (int round = 0; round < 300; round++) {
        ChannelFactory channels = new PlaintextChannels(1);
        List<ManagedChannel> opened =
            Stream.generate(() -> channels.open("127.0.0.1:" + server.getLocalPort()))
                .limit(3)
                .toList();
        opened.forEach(channel -> channel.getState(/* requestConnection= */ true));
        channels.close();
        for (ManagedChannel channel : opened) {
          assertTrue(channel.awaitTermination(30, TimeUnit.SECONDS), "round " + round);
        }
      }
    }
  }

  /** Container names may contain underscores, which gRPC's own resolver rejects. */
  @Test
  void aHostWithAnUnderscoreIsLookedUpByTheSystem() {
    try (ChannelFactory channels = new PlaintextChannels(1)) {
      CapstanException failure = failureOf(channels.open("db_4.invalid:7400"));
      assertEquals(Failure.UNAVAILABLE, failure.failure());
      assertTrue(failure.toString().contains("db_4.invalid"), failure::toString);
    }
  }

  @Test
  void theSystemResolverConnectsToTheResolvedAddress() throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0)).build().start();
    try (ChannelFactory channels = new PlaintextChannels(1)) {
      String target = SystemNameResolverProvider.SCHEME + ":///127.0.0.1:" + server.getPort();
      ManagedChannel channel = NettyChannelBuilder.forTarget(target).usePlaintext().build();
      assertEquals(Failure.VERSION_UNSUPPORTED, failureOf(channel).failure());
      channel.shutdownNow();
    } finally {
      server.shutdownNow();
    }
  }

  /** Passes without IPv6 too, because the address only has to parse and be unreachable. */
  @Test
  void aBracketedIpv6AddressIsAccepted() {
    try (ChannelFactory channels = new PlaintextChannels(1)) {
      ManagedChannel channel = channels.open("[::1]:1");
      assertEquals("[::1]:1", channel.authority());
      assertEquals(Failure.UNAVAILABLE, failureOf(channel).failure());
    }
  }

  @Test
  void aRefusedConnectionIsDefinite() throws IOException {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, LOOPBACK)) {
      port = socket.getLocalPort();
    }
    try (ChannelFactory channels = new PlaintextChannels(1)) {
      assertEquals(Failure.UNAVAILABLE, failureOf(channels.open("127.0.0.1:" + port)).failure());
    }
  }

  @Test
  void closingEndsEveryChannel() throws InterruptedException {
    PlaintextChannels channels = new PlaintextChannels(2);
    ManagedChannel first = channels.open("127.0.0.1:1");
    ManagedChannel second = channels.open("127.0.0.1:2");
    channels.close();
    assertTrue(first.awaitTermination(60, TimeUnit.SECONDS));
    assertTrue(second.awaitTermination(60, TimeUnit.SECONDS));
    assertThrows(IllegalStateException.class, () -> channels.open("127.0.0.1:3"));
  }

  private static CapstanException failureOf(ManagedChannel channel) {
    AdminGrpc.AdminBlockingStub stub =
        AdminGrpc.newBlockingStub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
    return GrpcErrors.fromStatus(
        assertThrows(
            StatusRuntimeException.class,
            () -> stub.getCluster(GetClusterRequest.getDefaultInstance())));
  }
}
