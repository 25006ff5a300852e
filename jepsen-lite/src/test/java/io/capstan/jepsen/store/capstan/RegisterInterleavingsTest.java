package io.capstan.jepsen.store.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.faults.AnswerBeforeQuorum;
import io.capstan.faults.NoWriteBack;
import io.capstan.faults.WallClockLww;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.model.TextSpec;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.runtime.Threads;
import io.capstan.server.node.Substitutes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests linearizable registers under random message interleavings (quorums.md Q8). */
class RegisterInterleavingsTest {
  private static final int SEEDS = 500;
  private static final int EVENTS = 5 * 8 * 2;
  private static final Bounds BOUNDS =
      new Bounds(1_000_000, 1 << 20, () -> 0, Duration.ofMinutes(1));

  private final ScheduledExecutorService timers = Threads.scheduler("test-timers");

  @AfterEach
  void close() {
    timers.shutdownNow();
  }

  private Verdict judged(long seed, Substitutes mode) {
    try (ThreeRegisterNodes nodes = new ThreeRegisterNodes(seed, mode, timers)) {
      List<Event> events = nodes.run();
      assertEquals(EVENTS, events.size(), () -> "some requests did not complete with seed " + seed);
      return Linearizability.overall(
          Linearizability.check(History.recorded(events), TextSpec.register(null), BOUNDS));
    }
  }

  private boolean isDetected(Substitutes mode) {
    return LongStream.rangeClosed(1, SEEDS)
        .anyMatch(seed -> judged(seed, mode).kind() == Verdict.Kind.INVALID);
  }

  @Test
  void registersAreLinearizableUnderRandomInterleavings() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      Verdict verdict = judged(seed, Substitutes.NONE);
      assertEquals(Verdict.Kind.VALID, verdict.kind(), "seed " + seed + ": " + verdict.reason());
    }
  }

  @Test
  void aReadWithoutWriteBackIsDetected() {
    assertTrue(isDetected(new NoWriteBack()));
  }

  @Test
  void aWriteStampedOnlyByTheWallClockIsDetected() {
    assertTrue(isDetected(new WallClockLww()));
  }

  @Test
  void aWriteAcknowledgedBeforeItsQuorumIsDetected() {
    assertTrue(isDetected(new AnswerBeforeQuorum()));
  }
}
