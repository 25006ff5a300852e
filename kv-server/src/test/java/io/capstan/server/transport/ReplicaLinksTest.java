package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Timeouts;
import io.capstan.server.testing.Await;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.Node;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The streams to the replicas of all other members, over loopback. */
@Timeout(60)
class ReplicaLinksTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Timeouts TIMEOUTS =
      new Timeouts(LONG, LONG, LONG, LONG, false, LONG, LONG, LONG, LONG, LONG);

  @Test
  void aChannelFailureForOneMemberDoesNotAffectOthers() {
    Map<String, String> members = new LinkedHashMap<>();
    members.put("n4", "refused:7400");
    ScheduledExecutorService timers = Threads.scheduler("replica-links-test");
    try (ChannelFactory channels = new Refusing(new PlaintextChannels(1));
        RunningServer server =
            NettyServers.plaintext(1, List.of())
                .start(new HostPort("127.0.0.1", 0), List.of(new FakePeer(greeting("n2"))))) {
      members.put("n2", "127.0.0.1:" + server.port());
      try (ReplicaLinks links =
          new ReplicaLinks(
              channels,
              () -> members,
              () -> 1,
              greeting("n1"),
              TIMEOUTS,
              new RoundTrips(),
              Ticker.system(),
              timers)) {
        Await.until("n2 is reached", () -> links.isReachable("n2"));
        assertFalse(links.isReachable("n4"));
      }
    } finally {
      timers.shutdownNow();
    }
  }

  private static Greeting greeting(String nodeId) {
    Node node = Node.newBuilder().setId(nodeId).setAddress("127.0.0.1:7400").build();
    return new Greeting("demo", node, FormatRanges.OURS);
  }

  /** A channel factory that throws for one address. */
  private record Refusing(ChannelFactory channels) implements ChannelFactory {
    @Override
    public ManagedChannel open(String hostPort) {
      if (hostPort.startsWith("refused")) {
        throw new IllegalArgumentException("no address: " + hostPort);
      }
      return channels.open(hostPort);
    }

    @Override
    public void close() {
      channels.close();
    }
  }
}
