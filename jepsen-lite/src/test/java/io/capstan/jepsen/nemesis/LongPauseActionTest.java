package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.store.NodeTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LongPauseActionTest {
  /** The calls made to the node and its clock. */
  private final List<String> done = new ArrayList<>();

  private boolean measured;
  private long nanos;

  private final NodeTime time =
      new NodeTime() {
        @Override
        public void skip(Duration length) {
          done.add("skip " + length);
        }

        @Override
        public boolean wasMeasured() {
          return measured;
        }
      };

  private final Action action =
      new LongPauseAction(
          () -> nanos,
          new RecordingNode("n1", done),
          time,
          Duration.ZERO,
          node -> done.add("await " + node.id()));

  @Test
  void theClockAdvancesWhileTheNodeIsPaused() {
    action.inject();
    assertEquals(List.of("pause n1", "skip PT11M", "resume n1"), done);
  }

  @Test
  void thePauseIsActiveOnceDetectedAndHealedOnceTheNodeServes() {
    action.inject();
    assertEquals(OptionalLong.empty(), action.activeSince());
    measured = true;
    nanos = 5;
    assertEquals(OptionalLong.of(5), action.activeSince());
    assertEquals(OptionalLong.empty(), action.healedSince());
    nanos = 9;
    action.end();
    assertEquals("await n1", done.get(3));
    assertEquals(OptionalLong.of(9), action.healedSince());
    assertEquals(OptionalLong.of(5), action.activeSince());
  }
}
