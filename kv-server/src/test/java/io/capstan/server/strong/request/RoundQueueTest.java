package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.log.FakeRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RoundQueueTest {
  private final FakeRuntime fake = new FakeRuntime();
  private final List<List<Integer>> rounds = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    fake.close();
  }

  @Test
  void onAFastNetworkReadsWaitForTheRoundInFlight() {
    RoundQueue<Integer> queue = queue(1);
    offerSlowly(queue, 3);
    assertEquals(List.of(List.of(0)), rounds);
    queue.finished();
    assertEquals(List.of(List.of(0), List.of(1, 2)), rounds);
  }

  @Test
  void overDistanceABurstWaitsOnlyForAShortInterval() {
    RoundQueue<Integer> queue = queue(70);
    List.of(0, 1, 2).forEach(read -> queue.offer(read, 1));
    assertEquals(List.of(List.of(0)), rounds);
    fake.advance(Duration.ofMillis(3));
    Await.until("the second round begins", () -> rounds.size() == 2);
    assertEquals(List.of(1, 2), rounds.get(1));
  }

  @Test
  void unansweredRoundsAndWaitingReadsAreLimited() {
    RoundQueue<Integer> queue = queue(70);
    offerSlowly(queue, RoundQueue.ROUNDS_MAX + ShardSettings.defaults().readsMax());
    assertEquals(RoundQueue.ROUNDS_MAX, rounds.size());
    assertFalse(queue.offer(0, 1));
    queue.finished();
    assertEquals(RoundQueue.ROUNDS_MAX + 1, rounds.size());
  }

  @Test
  void aKeyspaceThatFillsTheQueueLeavesAReserveForOthers() {
    int limit = ShardSettings.defaults().readsMax();
    RoundQueue<Integer> queue = queue(1);
    assertTrue(queue.offer(0, 1)); // begins the round for which the others wait
    assertEquals(List.of(limit, limit / 8, 0), fill(queue, 1, 2, 3));
    queue.finished();
    assertEquals(limit + limit / 8, rounds.get(1).size());
    assertEquals(List.of(limit, limit / 8, 0), fill(queue, 2, 1, 3));
  }

  /** Returns the number of reads that each keyspace in turn can add. */
  private static List<Integer> fill(RoundQueue<Integer> queue, int... keyspaces) {
    List<Integer> counts = new ArrayList<>();
    for (int keyspace : keyspaces) {
      int count = 0;
      while (queue.offer(count, keyspace)) {
        count++;
      }
      counts.add(count);
    }
    return counts;
  }

  private void offerSlowly(RoundQueue<Integer> queue, int reads) {
    for (int i = 0; i < reads; i++) {
      assertTrue(queue.offer(i, 1));
      fake.advance(Duration.ofMillis(3));
    }
  }

  private RoundQueue<Integer> queue(int roundTripMillis) {
    return new RoundQueue<>(
        ShardSettings.defaults(),
        fake.runtime(),
        Duration.ofMillis(roundTripMillis)::toNanos,
        rounds::add);
  }
}
