package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ShardEntry;
import io.capstan.runtime.Threads;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.node.ThreeHolders;
import io.capstan.server.testing.Await;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterClockTest {
  private static final long NOW = 1_800_000_000_000L;
  private static final long YEAR = Duration.ofDays(365).toMillis();

  private final ScheduledExecutorService timers = Threads.scheduler("test-timers");
  private final AtomicLong own = new AtomicLong(NOW);

  @AfterEach
  void stop() {
    timers.shutdownNow();
  }

  @Test
  void aJumpOfTheLocalClockIsIgnoredAtOnceInEitherDirection() {
    ClusterClock clock = clock(Map.of("n2", NOW, "n3", NOW));

    for (long jump : new long[] {YEAR, -YEAR}) {
      own.set(NOW + jump);
      assertTrue(Math.abs(clock.millis() - NOW) < 10);
      assertTrue(clock.isConfirmed());
    }
  }

  @Test
  void oneWrongPeerIsOutvoted() {
    assertEquals(NOW, clock(Map.of("n2", NOW + YEAR, "n3", NOW)).millis());
    assertEquals(NOW, clock(Map.of("n2", NOW - YEAR, "n3", NOW)).millis());
  }

  @Test
  void theEarlierOfTwoDisagreeingClocksIsUsedUnconfirmed() {
    own.set(NOW + YEAR);
    ClusterClock clock = clock(Map.of("n2", NOW));

    assertTrue(Math.abs(clock.millis() - NOW) < 10);
    assertFalse(clock.isConfirmed());
  }

  @Test
  void aSingleNodeDoesNotWaitForTheClockOfANodeThatJoins() {
    InstantSource local = () -> Instant.ofEpochMilli(NOW);
    var peers = new PeerClocks(List::of, node -> new CompletableFuture<>(), local, () -> 0, timers);
    var three = ThreeHolders.metadata();
    var members = three.toBuilder().clearNodes().addNodes(three.getNodes(0));
    AtomicLong nanos = new AtomicLong();
    var clock =
        new ClusterClock(
            local,
            peers,
            () -> new ClusterState(members.build()),
            () -> nanos.addAndGet(1_000_000_000));
    clock.stamp(ShardEntry.newBuilder(), () -> Duration.ZERO);
    long before = nanos.get();

    members.addNodes(three.getNodes(1));
    clock.stamp(ShardEntry.newBuilder(), () -> Duration.ZERO);

    assertEquals(before, nanos.get());
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "9, 2", "10, 3", "11, 4"})
  void entriesHaveTheLatestFormatThatTheClusterAllows(int metadataFormat, int entryFormat) {
    InstantSource local = () -> Instant.ofEpochMilli(NOW);
    var peers = new PeerClocks(List::of, node -> new CompletableFuture<>(), local, () -> 0, timers);
    var three = ThreeHolders.metadata();
    var one = three.toBuilder().clearNodes().addNodes(three.getNodes(0)).setFormat(metadataFormat);
    ShardEntry.Builder entry = ShardEntry.newBuilder();

    new ClusterClock(local, peers, () -> new ClusterState(one.build()), () -> 0)
        .stamp(entry, () -> Duration.ZERO);

    assertEquals(entryFormat, EntryCodec.encode(entry.build())[0]);
  }

  /** Returns n1's clock once it has read the peers that answer. Elapsed time stands still. */
  private ClusterClock clock(Map<String, Long> answers) {
    InstantSource local = () -> Instant.ofEpochMilli(own.get());
    AtomicInteger asked = new AtomicInteger();
    PeerClocks peers =
        new PeerClocks(
            () -> List.of("n2", "n3"),
            node -> {
              asked.incrementAndGet();
              return answers.containsKey(node)
                  ? CompletableFuture.completedFuture(answers.get(node))
                  : new CompletableFuture<Long>();
            },
            local,
            () -> 0,
            timers);
    Await.until("the first round has begun", () -> asked.get() > 0);
    Await.result(CompletableFuture.runAsync(() -> {}, timers).thenApply(roundEnded -> true));
    return new ClusterClock(local, peers, () -> new ClusterState(ThreeHolders.metadata()), () -> 0);
  }
}
