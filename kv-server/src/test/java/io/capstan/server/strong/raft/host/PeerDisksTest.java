package io.capstan.server.strong.raft.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.scheduling.DiskStalls;
import java.time.Duration;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PeerDisksTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final Duration SLOW = Duration.ofMillis(2100);
  private static final Duration HUNG = Duration.ofHours(1);
  private final PeerDisks peers = new PeerDisks();

  private boolean isHealthier(long peerMillis, Duration own, int second) {
    peers.report("n2", Duration.ofMillis(peerMillis), second * SECOND);
    return peers.healthierThan(own, second * SECOND).contains("n2");
  }

  @Test
  void aPeerCountsOnceItHasProbedItsDiskAndUntilItFallsSilent() {
    assertFalse(isHealthier(0, SLOW, 0));
    assertTrue(isHealthier(0, SLOW, 1));
    assertEquals(Set.of(), peers.healthierThan(SLOW, 5 * SECOND));
  }

  @Test
  void aPeerMustBeMuchFasterWithHysteresis() {
    assertFalse(isHealthier(800, SLOW, 0));
    assertFalse(isHealthier(800, SLOW, 1));
    assertTrue(isHealthier(100, SLOW, 2));
    assertTrue(isHealthier(800, SLOW, 3));
    assertFalse(isHealthier(2100, SLOW, 4));
    assertTrue(isHealthier(2100, HUNG, 5));
    assertFalse(isHealthier(20_000, HUNG, 6));
  }

  @Test
  void aRecentStallKeepsHealthierPeersButAddsNoNewOnes() {
    DiskStalls own = new DiskStalls();
    DiskStalls.Writer writer = own.writer();
    PeerDisks recoveredLater = new PeerDisks();
    for (int second = 0; second <= 1; second++) {
      peers.report("n2", Duration.ZERO, second * SECOND);
      recoveredLater.report("n2", Duration.ZERO, second * SECOND);
    }
    writer.begin();
    IntStream.range(0, 6).forEach(i -> own.sample(SECOND / 2));
    assertEquals(Set.of("n2"), peers.healthierThan(own, SECOND));
    writer.end();
    IntStream.range(0, 8).forEach(i -> own.sample(SECOND / 2));

    assertEquals(Set.of("n2"), peers.healthierThan(own, SECOND));
    assertEquals(Set.of(), recoveredLater.healthierThan(own, SECOND));
  }

  @Test
  void aNodeThatQuorumsNeedCannotStepAside() {
    assertTrue(PeerDisks.canSpare(SLOW, 2, 2));
    assertFalse(PeerDisks.canSpare(HUNG, 0, 0));
    assertFalse(PeerDisks.canSpare(HUNG, 1, 1));
    assertFalse(PeerDisks.canSpare(HUNG, 1, 2));
    assertFalse(PeerDisks.canSpare(SLOW, 3, 4));
    assertTrue(PeerDisks.canSpare(HUNG, 3, 4));
  }
}
