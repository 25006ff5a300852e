package io.capstan.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.ClusterEvent;
import io.capstan.v1.GetNodeStatusResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TimelineTest {
  @Test
  void anEventThatSeveralNodesSawHasTheTimeOfItsFirstReport() {
    assertEquals(
        List.of("9 n5 joined", "1 n4 joined"),
        timeline(
            node("n1", plain(600, "n4 joined")),
            node("n2", plain(1, "n4 joined"), plain(9, "n5 joined"))));
  }

  @Test
  void anEventThatRecursIsListedEachTimeWithItsOwnId() {
    var nodes =
        List.of(
            node("n1", plain(1, "full"), plain(50, "full")),
            node("n2", plain(2, "full"), plain(51, "full")));
    assertEquals(
        List.of("full@50000", "full@1000"),
        Timeline.of(nodes).stream().map(ClusterEvent::getId).toList());
  }

  @Test
  void simultaneousElectionsBecomeOneEventForEachLeader() {
    ClusterEvent[] elections =
        IntStream.range(0, 16)
            .mapToObj(i -> series("election", 5, i < 3 ? "n1 leads" : "n2 leads", "shard " + i))
            .toArray(ClusterEvent[]::new);
    assertEquals(
        List.of(
            "5 n2 leads shards 3, 4, 5, 6, 7, 8, 9, 10 and 5 more.",
            "5 n1 leads shards 0, 1 and 2."),
        timeline(node("n1", elections), node("n2", elections)));
  }

  @Test
  void theElectionAfterAFailureDoesNotJoinAnEarlierOne() {
    assertEquals(
        List.of("9 n1 leads shard 0.", "6 n3 lost n1.", "2 n1 leads shard 1."),
        timeline(
            node(
                "n1",
                series("election", 2, "n1 leads", "shard 1"),
                series("failure", 6, "n3 lost", "n1"),
                series("election", 9, "n1 leads", "shard 0"))));
  }

  @Test
  void theObserversOfOneFailureAreCombinedButRepeatedFailuresAreNot() {
    assertEquals(
        List.of("90 n3 lost n2.", "8 n3 lost n1.", "1 n3 lost n1 and n2."),
        timeline(
            node(
                "n1", series("failure", 1, "n3 lost", "n1"), series("failure", 8, "n3 lost", "n1")),
            node(
                "n2",
                series("failure", 4, "n3 lost", "n2"),
                series("failure", 90, "n3 lost", "n2"))));
  }

  @Test
  void manyEventsOfOneKindDoNotDisplaceAnother() {
    List<ClusterEvent> events = new ArrayList<>(List.of(series("failure", 0, "n3 lost", "n1")));
    IntStream.range(1, 500).forEach(i -> events.add(plain(i, "change " + i)));
    List<String> timeline = timeline(node("n1", events.toArray(ClusterEvent[]::new)));
    assertEquals(51, timeline.size());
    assertEquals("499 change 499", timeline.get(0));
    assertEquals("0 n3 lost n1.", timeline.get(50));
  }

  private static List<String> timeline(GetNodeStatusResponse... nodes) {
    return Timeline.of(List.of(nodes)).stream()
        .map(event -> event.getTimeMillis() / 1000 + " " + event.getText())
        .toList();
  }

  private static GetNodeStatusResponse node(String id, ClusterEvent... events) {
    return GetNodeStatusResponse.newBuilder().setNodeId(id).addAllEvents(List.of(events)).build();
  }

  private static ClusterEvent plain(int second, String text) {
    return ClusterEvent.newBuilder()
        .setKind("change")
        .setTimeMillis(1000L * second)
        .setId(text)
        .setText(text)
        .build();
  }

  private static ClusterEvent series(String kind, int second, String opening, String subject) {
    return plain(second, opening + " " + subject + ".").toBuilder()
        .setKind(kind)
        .setOpening(opening)
        .setSubject(subject)
        .build();
  }
}
