package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.store.NodeClock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ClockActionTest {
  private static final Duration JUMP = Duration.ofSeconds(-10);
  private static final Duration DRIFT = Duration.ofMillis(500);

  /** Scripted offsets that the node reports, once each, before it reports its real offset. */
  private final Deque<Optional<Duration>> reported = new ArrayDeque<>();

  private Duration offset = Duration.ZERO;
  private long nanos;

  private final NodeClock clock =
      new NodeClock() {
        @Override
        public void set(Duration to) {
          offset = to;
        }

        @Override
        public Optional<Duration> observed() {
          return reported.isEmpty() ? Optional.of(offset) : reported.remove();
        }
      };

  private ClockAction injected(Duration jump, boolean drifts) {
    ClockAction action = new ClockAction(() -> nanos, "n1", clock, jump, drifts);
    action.inject();
    return action;
  }

  private void pass(Duration time, ClockAction action) {
    nanos += time.toNanos();
    action.advance();
  }

  @Test
  void aJumpIsActiveWhileTheNodeReportsTheOffset() {
    ClockAction action = injected(JUMP, false);
    reported.add(Optional.of(Duration.ZERO));
    assertEquals(OptionalLong.empty(), action.activeSince());
    nanos = 5;
    assertEquals(OptionalLong.of(5), action.activeSince());
    nanos = 9;
    assertEquals(OptionalLong.of(5), action.activeSince());
    reported.add(Optional.of(JUMP.negated()));
    assertEquals(OptionalLong.empty(), action.activeSince());
    reported.add(Optional.of(JUMP.dividedBy(3)));
    assertEquals(OptionalLong.empty(), action.activeSince());
  }

  @Test
  void anUnansweredProbeOfASkewedNodeIsRetried() {
    ClockAction action = injected(JUMP, false);
    reported.add(Optional.empty());
    assertEquals(OptionalLong.empty(), action.activeSince());
    assertTrue(action.activeSince().isPresent());
    reported.add(Optional.empty());
    reported.add(Optional.empty());
    assertTrue(action.activeSince().isPresent());
    reported.add(Optional.empty());
    reported.add(Optional.empty());
    reported.add(Optional.empty());
    assertEquals(OptionalLong.empty(), action.activeSince());
  }

  @Test
  void aDriftKeepsGrowingAfterItTakesEffect() {
    ClockAction action = injected(DRIFT, true);
    pass(Duration.ofSeconds(1), action);
    assertTrue(action.activeSince().isPresent());
    pass(Duration.ofSeconds(7), action);
    assertEquals(DRIFT.multipliedBy(8), offset);
    assertTrue(action.activeSince().isPresent());
    reported.add(Optional.of(DRIFT)); // the offset has stopped growing
    assertEquals(OptionalLong.empty(), action.activeSince());
  }

  @Test
  void theFaultIsHealedOnceTheNodeReportsNoOffset() {
    ClockAction action = injected(JUMP, false);
    nanos = 7;
    action.end();
    reported.add(Optional.of(JUMP));
    assertEquals(OptionalLong.empty(), action.healedSince());
    assertEquals(OptionalLong.of(7), action.healedSince());
    assertEquals(Duration.ZERO, offset);
  }
}
