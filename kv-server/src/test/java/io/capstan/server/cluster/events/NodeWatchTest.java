package io.capstan.server.cluster.events;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.cluster.events.NodeWatch.Group;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class NodeWatchTest {
  private long second;
  private final EventLog log = new EventLog(() -> Instant.ofEpochSecond(second));
  private final NodeWatch watch =
      new NodeWatch("n1", log, () -> Duration.ofSeconds(second).toNanos());
  private List<Group> groups = List.of();
  private OptionalLong lastAnswer = OptionalLong.empty();
  private boolean answers = true;
  private boolean stalled;
  private boolean full;

  @Test
  void aFailureHasTheTimeOfTheLastAnswer() {
    pass(20);
    answers = false;
    pass(30);
    answers = true;
    pass(5);
    assertEvents(
        "20 failure Node n2 was last heard from by n1.",
        "51 recovery Node n2 responded again to n1.");
  }

  @Test
  void aPeerGetsTimeToAnswerAfterTheStart() {
    answers = false;
    pass(7);
    assertEvents();
    pass(1);
    assertEvents("1 failure Node n2 did not respond to n1.");
  }

  @Test
  void aNodeThatWasSuspendedDoesNotBlameItsPeers() {
    pass(10);
    second += 29;
    answers = false;
    pass(1);
    answers = true;
    pass(10);
    assertEvents("10 failure Node n1 paused for 30 s.");
  }

  @Test
  void onlyElectionsAfterTheStartAreRecorded() {
    groups = List.of(new Group("shard 0", 4, "n2"), new Group("shard 1", 2, "n1"));
    pass(2);
    groups = List.of(new Group("shard 0", 5, ""));
    pass(2);
    groups = List.of(new Group("shard 0", 5, "n3"));
    pass(2);
    assertEvents(
        "1 election Node n1 became the leader of shard 1 in term 2.",
        "5 election Node n3 became the leader of shard 0 in term 5.");
  }

  @Test
  void changesOfTheDiskAreRecorded() {
    stalled = true;
    pass(2);
    stalled = false;
    pass(1);
    full = true;
    pass(2);
    full = false;
    pass(2);
    assertEvents(
        "1 failure The disk of node n1 stalled.",
        "3 recovery The disk of node n1 is no longer stalled.",
        "4 failure The disk of node n1 became too full for writes.",
        "6 recovery The disk of node n1 has space again.");
  }

  @Test
  void electionsDoNotDisplaceOtherEvents() {
    for (int term = 0; term < 300; term++) {
      groups = List.of(new Group("shard 0", term, "n1"));
      pass(1);
    }
    assertEquals(EventLog.EVENTS_PER_KIND_MAX + 1, log.list().size());
    assertEquals("Node n1 started.", log.list().get(0).getText());
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      second++;
      lastAnswer = answers ? OptionalLong.of(second) : lastAnswer;
      OptionalLong silence = lastAnswer.stream().map(at -> 1000 * (second - at)).findFirst();
      watch.observe(new NodeWatch.View(groups, Map.of("n2", silence), stalled, full));
    }
  }

  private void assertEvents(String... afterTheStart) {
    assertEquals(
        List.of(afterTheStart),
        log.list().stream()
            .skip(1)
            .map(each -> each.getTimeMillis() / 1000 + " " + each.getKind() + " " + each.getText())
            .toList());
  }
}
