package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.apply.ShardEntries;
import io.capstan.server.strong.log.ShardSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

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

  private Pending offer(long deadlineNanos) {
    Pending write = new Pending.Write(ShardEntries.put("k"), deadlineNanos);
    assertNull(queue.offer(write));
    return write;
  }
}
