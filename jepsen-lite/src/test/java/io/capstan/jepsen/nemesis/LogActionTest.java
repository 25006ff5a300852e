package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.store.NodeLogs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LogActionTest {
  /** The calls made to the nodes and the logs. */
  private final List<String> done = new ArrayList<>();

  private LogAction action(Optional<String> damage) {
    NodeLogs logs =
        new NodeLogs() {
          @Override
          public Map<String, Long> lengths() {
            done.add("look");
            return Map.of("log", 7L);
          }

          @Override
          public Optional<String> corrupt(Map<String, Long> whole) {
            done.add("damage behind " + whole);
            return damage;
          }
        };
    return new LogAction(
        () -> 5,
        new RecordingNode("n1", done),
        List.of(new RecordingNode("n2", done)),
        logs,
        Duration.ZERO,
        node -> done.add("await " + node.id()));
  }

  @Test
  void corruptionAffectsOnlyEntriesWrittenWhileThePeersWereDown() {
    Action action = action(Optional.of("log from byte 7 of 9 on"));
    action.inject();
    assertEquals(
        List.of("kill n2", "look", "kill n1", "damage behind {log=7}", "start n1", "start n2"),
        done);
    assertEquals(OptionalLong.of(5), action.activeSince());
    assertEquals("log from byte 7 of 9 on", action.evidence());
    assertEquals(OptionalLong.empty(), action.healedSince());
    action.end();
    assertEquals(List.of("await n1", "await n2"), done.subList(6, 8));
    assertEquals(OptionalLong.of(5), action.healedSince());
  }

  @Test
  void theFaultIsInactiveIfNothingWasCorrupted() {
    Action action = action(Optional.empty());
    action.inject();
    assertEquals(OptionalLong.empty(), action.activeSince());
  }
}
