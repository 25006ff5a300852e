package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Command;
import io.capstan.server.strong.apply.ShardEntries;
import io.capstan.server.strong.log.ShardSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchQueueTest {
  private final BatchQueue queue = new BatchQueue(ShardSettings.defaults());

  @Test
  void anExpiredRequestIsNeverTakenAndLaterOnesAre() {
    Pending late = offer(10);
    assertEquals(List.of(late), queue.removeExpired(10).queued());
    assertNull(queue.take(10, 0));
    Pending next = offer(1000);
    assertEquals(List.of(next), Objects.requireNonNull(queue.take(10, 0)).requests());
  }

  @Test
  void nothingIsTakenAfterClosing() {
    Pending waiting = offer(10);
    assertEquals(List.of(waiting), queue.close().queued());
    assertNull(queue.take(0, 0));
  }

  @Test
  void atAFixedRateTheMedianWriteTakesAtMostAFifthMoreThanTheRoundTrip() {
    long roundTrip = 20_000_000;
    long commit = 22_000_000;
    List<BatchQueue.Batch> inFlight = new ArrayList<>();
    List<Long> latencies = new ArrayList<>();
    for (long now = 0; now < 20 * roundTrip; now += 100_000) {
      offer(now); // the deadline records the arrival in simulated time
      if (!inFlight.isEmpty() && now - inFlight.get(0).takenNanos() >= commit) {
        BatchQueue.Batch done = inFlight.remove(0);
        queue.finish(done, now);
        for (Pending write : done.requests()) {
          latencies.add(now - write.deadlineNanos());
        }
      }
      Optional.ofNullable(queue.take(now, roundTrip)).ifPresent(inFlight::add);
    }
    long median = latencies.stream().sorted().toList().get(latencies.size() / 2);
    assertTrue(median <= roundTrip * 6 / 5, median + " ns");
  }

  @ParameterizedTest
  @CsvSource({"10, 8192, 1024", "1048576, 32, 4"})
  void aKeyspaceThatFillsTheQueueLeavesAReserveForOthers(int bytes, int limit, int reserve) {
    assertEquals(List.of(limit, reserve, 0), fill(bytes, 1, 2, 3));
    assertEquals(limit + reserve, queue.removeExpired(10).queued().size());
    assertEquals(List.of(limit, reserve, 0), fill(bytes, 2, 1, 3));
  }

  @Test
  void transactionsAndBarriersCountAgainstTheirOwnKeyspaces() {
    fill(10, 1);
    assertNotNull(queue.offer(prepare(1)));
    assertNotNull(queue.offer(new Pending.Barrier(10, 1)));
    assertNull(queue.offer(prepare(2)));
    assertNull(queue.offer(new Pending.Barrier(10, 2)));
  }

  private static Pending prepare(int keyspace) {
    Command.Builder command = Command.newBuilder();
    command
        .getTransactionBuilder()
        .setPrepare(true)
        .addStepsBuilder()
        .setKeyspaceIncarnation(keyspace);
    return new Pending.Write(command.build(), 10);
  }

  /** Returns the number of writes that each keyspace in turn can add. */
  private List<Integer> fill(int bytes, int... keyspaces) {
    List<Integer> counts = new ArrayList<>();
    for (int keyspace : keyspaces) {
      var put = ShardEntries.put("k").toBuilder().setKeyspaceIncarnation(keyspace).build();
      int count = 0;
      while (queue.offer(new Pending.Write(put, bytes, 10, new CompletableFuture<>())) == null) {
        count++;
      }
      counts.add(count);
    }
    return counts;
  }

  private Pending offer(long deadlineNanos) {
    Pending write = new Pending.Write(ShardEntries.put("k"), deadlineNanos);
    assertNull(queue.offer(write));
    return write;
  }
}
