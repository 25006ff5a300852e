package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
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
import java.net.Socket;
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
        try (var unused = beginConnecting(channel, silent)) {
          timeOut(connection);
          awaitDrop(channel);
        }
        try (var unused = beginConnecting(channel, silent)) {
          nanos.addAndGet(TimeUnit.SECONDS.toNanos(2));
          timeOut(connection);
          assertEquals(ConnectivityState.CONNECTING, channel.getState(false));
          nanos.addAndGet(TimeUnit.SECONDS.toNanos(2));
          timeOut(connection);
          awaitDrop(channel);
        }
      }
    }
  }

  @Test
  void theErrorForAnUnreachablePeerNamesNoJavaClass() throws IOException {
    String address;
    try (var closed = new ServerSocket(0, 16, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + closed.getLocalPort();
    }
    Greeting greeting =
        new Greeting("demo", Node.newBuilder().setId("n1").build(), FormatRanges.OURS);
    try (var channels = new PlaintextChannels(1);
        var connection =
            new PeerConnection(
                address, channels.open(address), greeting, nanos::get, false, () -> {})) {
      String message =
          connection
              .greet(Await.LONGEST)
              .handle((hello, failure) -> CapstanException.from(failure).error().getMessage())
              .toCompletableFuture()
              .join();
      assertTrue(message.contains("cannot be reached"), message);
      assertFalse(message.contains("CapstanException"), message);
    }
  }

  /** Waits until the name is resolved, because a queued call would reopen a dropped channel. */
  private static Socket beginConnecting(ManagedChannel channel, ServerSocket peer)
      throws IOException {
    Await.until(
        "the channel connects", () -> channel.getState(true) == ConnectivityState.CONNECTING);
    peer.setSoTimeout((int) Await.LONGEST.toMillis());
    return peer.accept();
  }

  private static void awaitDrop(ManagedChannel channel) {
    Await.until(
        "the connection is dropped", () -> channel.getState(false) == ConnectivityState.IDLE);
  }

  private static void timeOut(PeerConnection connection) {
    assertEquals(
        Failure.DEADLINE_EXCEEDED,
        Await.code(
            connection.send(
                PeerGrpc.getClockMethod(),
                ClockRequest.getDefaultInstance(),
                Deadline.after(-1, TimeUnit.SECONDS))));
  }
}
