package io.capstan.jepsen.lab.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.nemesis.FakeNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class MissedDeleteFaultTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final long STEP_NANOS = Duration.ofMillis(100).toNanos();

  private final FakeNetwork network = new FakeNetwork(NODES);
  private long now;

  @Test
  void onlyTheIsolatedNodesLinksFallSilent() {
    isolateN2(() -> {});
    assertEquals(Set.of(new Link("n1", "n3"), new Link("n3", "n1")), linksWithTheLastCanary());
  }

  @Test
  void aCutWithoutEffectFailsTheLab() {
    var failure = assertThrows(IllegalStateException.class, () -> isolateN2(network::heal));
    assertEquals("timed out after 10000 ms waiting until: n2 is cut off", failure.getMessage());
  }

  /** Runs on a clock that advances, runs the action and sends canaries whenever it is read. */
  private void isolateN2(Runnable action) {
    Ticker ticker =
        () -> {
          now += STEP_NANOS;
          action.run();
          network.beat(now);
          return now;
        };
    MissedDeleteFault.isolate("n2", NODES, network, new Await(ticker, Duration.ofMillis(1)));
  }

  private Set<Link> linksWithTheLastCanary() {
    return network.canaries().entrySet().stream()
        .filter(canary -> canary.getValue().arrivedNanos() == now)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }
}
