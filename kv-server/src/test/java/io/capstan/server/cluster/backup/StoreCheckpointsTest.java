package io.capstan.server.cluster.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class StoreCheckpointsTest {
  @Test
  void aReplicaThatHasCaughtUpIsKeptAlthoughItsBoundGrows() {
    AtomicLong bound = new AtomicLong();
    assertEquals(List.of(), lagging(replica -> OptionalLong.of(bound.getAndSet(60_000))));
  }

  @Test
  void aReplicaWithAnOldOrUnknownBoundIsLeftOut() {
    assertEquals(List.of("a"), lagging(replica -> OptionalLong.of(60_000)));
    assertEquals(List.of("a"), lagging(replica -> OptionalLong.empty()));
  }

  private static List<String> lagging(Function<String, OptionalLong> stalenessMillis) {
    AtomicLong nanos = new AtomicLong();
    return StoreCheckpoints.awaitCatchUp(
        () -> nanos.addAndGet(Duration.ofSeconds(1).toNanos()), List.of("a"), stalenessMillis);
  }
}
