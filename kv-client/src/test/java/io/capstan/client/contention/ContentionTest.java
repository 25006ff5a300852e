package io.capstan.client.contention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates clients that update one row without a break, in virtual time. */
class ContentionTest {
  private static final long MILLI = 1_000_000;
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  private record Event(long time, Runnable action) {}

  private final Queue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::time));
  private final RandomGenerator random = Randoms.seeded(1);
  private long now;
  private long version;
  private long lastCommit;
  private int requests;
  private int failures;

  @ParameterizedTest
  @CsvSource({"2,2", "2,20", "2,100", "10,2", "10,20", "10,100"})
  void noClientStarves(int count, int commitMillis) {
    List<Client> clients =
        Stream.generate(() -> new Client(commitMillis * MILLI)).limit(count).toList();
    clients.forEach(client -> after(random.nextLong(1000 * MILLI), client::begin));
    while (version < 5000) {
      Event next = events.remove();
      now = next.time;
      next.action.run();
    }
    assertEquals(0, failures);
    assertTrue(requests <= 6 * version, requests + " requests");
    clients.forEach(client -> assertTrue(client.successes > 0));
  }

  @Test
  void theReserveFollowsTypicalAttemptsButSurvivesOneStall() {
    AttemptBudget budget = new AttemptBudget();
    assertEquals(0, budget.spareNanos(500 * MILLI, DEADLINE));
    budget.record(400 * MILLI);
    assertEquals(0, budget.spareNanos(1200 * MILLI, DEADLINE));
    assertEquals(0, budget.spareNanos(500 * MILLI, Duration.ofMillis(600)));
    budget.record(9000 * MILLI);
    assertEquals(0, budget.spareNanos(2500 * MILLI, DEADLINE));
  }

  @Test
  void aFirstAttemptIgnoresOneStallButNotTwo() {
    AttemptBudget budget = new AttemptBudget();
    budget.record(4000 * MILLI);
    assertEquals(0, budget.firstSpareNanos(500 * MILLI, DEADLINE));
    budget.record(4000 * MILLI);
    assertEquals(0, budget.firstSpareNanos(5000 * MILLI, DEADLINE));
  }

  private void after(long nanos, Runnable action) {
    events.add(new Event(now + nanos, action));
  }

  private final class Client {
    private final WritePacing pacing = new WritePacing(random);
    private final ConflictBackoff backoff = new ConflictBackoff(random);
    private final AttemptBudget budget = new AttemptBudget();
    private final long commitNanos;
    private long end;
    private int conflicts;
    private int successes;

    Client(long commitNanos) {
      this.commitNanos = commitNanos;
    }

    void begin() {
      end = now + DEADLINE.toNanos();
      conflicts = 0;
      pause(0);
    }

    private void pause(long nanos) {
      after(Math.min(Math.max(nanos, pacing.delayNanos(0, now)), (end - now) / 4), this::attempt);
    }

    /** Reads the committed version, and appends a write to the log, which commits in order. */
    private void attempt() {
      long start = now;
      long read = version;
      requests += 2;
      lastCommit = Math.max(lastCommit + 1, now + commitNanos + random.nextLong(commitNanos / 10));
      after(lastCommit - now, () -> commit(start, read));
    }

    private void commit(long start, long read) {
      budget.record(now - start);
      long spare = budget.spareNanos(end - now, DEADLINE);
      if (read == version) {
        version++;
        successes++;
        pacing.record(0, new WritePacing.Success(start, now, conflicts, false, false));
        begin();
      } else if (spare > 0) {
        pause(backoff.rowDelayNanos(++conflicts, now - start, spare));
      } else {
        failures++;
        begin();
      }
    }
  }
}
