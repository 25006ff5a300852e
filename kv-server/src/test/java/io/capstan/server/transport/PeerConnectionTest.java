package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.Failure;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.server.testing.Await;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.Node;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PeerConnectionTest {
  private final AtomicLong nanos = new AtomicLong();

  @Test
  void aSeriesOfTimeoutsLeavesANewConnectionTimeToOpen() throws IOException {
    try (var silent = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
        var channels = new PlaintextChannels(1)) {
      String address = "127.0.0.1:" + silent.getLocalPort();
      ManagedChannel channel = channels.open(address);
      Greeting greeting =
          new Greeting("demo", Node.newBuilder().setId("n1").build(), FormatRanges.OURS);
      try (var connection =
          new PeerConnection(address, channel, greeting, nanos::get, false, () -> {})) {
        timeOutWhileConnecting(connection, channel);
        Await.until(
            "the connection is dropped", () -> channel.getState(false) == ConnectivityState.IDLE);
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(2));
        timeOutWhileConnecting(connection, channel);
        assertEquals(ConnectivityState.CONNECTING, channel.getState(false));
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(2));
        timeOutWhileConnecting(connection, channel);
        Await.until(
            "the connection is dropped", () -> channel.getState(false) == ConnectivityState.IDLE);
      }
    }
  }

  private static void timeOutWhileConnecting(PeerConnection connection, ManagedChannel channel) {
    Await.until(
        "the channel connects", () -> channel.getState(true) == ConnectivityState.CONNECTING);
    assertEquals(
        Failure.DEADLINE_EXCEEDED,
        Await.code(
            connection.send(
                PeerGrpc.getClockMethod(),
                ClockRequest.getDefaultInstance(),
                Deadline.after(-1, TimeUnit.SECONDS))));
  }
}
