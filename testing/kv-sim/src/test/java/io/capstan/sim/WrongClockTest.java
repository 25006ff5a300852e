package io.capstan.sim;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.node.Substitutes;
import io.capstan.server.storage.RowCodec;
import io.capstan.v1.Quorum;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that only expired values are discarded when one node's clock is a day ahead. */
class WrongClockTest {
  private static final int LIVE = 0;
  private static final int EXPIRED = 1;
  private static final long LASTS_MILLIS = 60_000;

  /** A restart makes the node forget the other nodes' clocks. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void noLiveValueIsLost(boolean isCutOff, boolean restarts) {
    List<Step> steps = new ArrayList<>();
    steps.add(
        new Step.Write(4_000, 0, LIVE, false, Duration.ofHours(1).toMillis(), Quorum.QUORUM_ALL));
    steps.add(new Step.Write(5_000, 0, EXPIRED, false, 1_000, Quorum.QUORUM_ALL));
    if (isCutOff) {
      steps.add(new Step.Cut(8_000, Set.of("n3")));
    }
    steps.add(new Step.SetClock(9_000, "n3", Duration.ofDays(1).toMillis()));
    if (restarts) {
      steps.add(new Step.Kill(9_000, "n3"));
      steps.add(new Step.Start(9_100, "n3"));
    }
    SimulatedCluster cluster =
        new SimulatedCluster(new Plan(1, 3, 1, 2, 0, steps, LASTS_MILLIS, false), Substitutes.NONE);

    assertEquals(Optional.empty(), cluster.run().violation());

    for (String node : cluster.formation().nodes()) {
      assertFalse(row(cluster, node, LIVE).payload().isEmpty(), node);
      assertTrue(ExpiryMark.is(row(cluster, node, EXPIRED)), node);
    }
  }

  private static Row row(SimulatedCluster cluster, String node, int key) {
    byte[] diskKey = cluster.formation().diskKeys().get(key);
    return RowCodec.decode(diskKey, requireNonNull(cluster.node(node).disk().get(diskKey)));
  }
}
