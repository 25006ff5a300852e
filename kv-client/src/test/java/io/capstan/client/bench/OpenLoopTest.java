package io.capstan.client.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class OpenLoopTest {
  private static final long MILLI = 1_000_000;

  private final Queue<CompletableFuture<Boolean>> inFlight = new ArrayDeque<>();
  private long nanos;

  @Test
  void aStallShowsInEveryOperationThatWasDueDuringIt() {
    OpenLoop loop = new OpenLoop(this::start, 1_000, 1, () -> nanos);
    Tally tally = loop.newTally();
    loop.startDue();
    nanos = 99 * MILLI;
    assertEquals(99, loop.backlog());
    while (!inFlight.isEmpty()) {
      inFlight.remove().complete(true);
      loop.startDue();
    }
    assertEquals(0, loop.backlog());
    assertEquals(100, tally.latencies().count());
    assertEquals(99 * MILLI, tally.latencies().maxNanos());
    assertEquals(49, tally.latencies().percentileNanos(50) / MILLI);
  }

  @Test
  void operationsStartWhenTheyAreDueWithoutWaitingForAnswers() {
    OpenLoop loop = new OpenLoop(this::start, 500, 100, () -> nanos);
    nanos = 19 * MILLI;
    loop.startDue();
    assertEquals(10, inFlight.size());
  }

  private CompletionStage<?> start() {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    inFlight.add(answer);
    return answer;
  }
}
