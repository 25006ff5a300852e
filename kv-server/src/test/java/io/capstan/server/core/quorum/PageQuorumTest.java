package io.capstan.server.core.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.core.quorum.PageEffect.Answer;
import io.capstan.server.core.quorum.PageEffect.Ask;
import io.capstan.server.core.quorum.PageEffect.Refused;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PageQuorumTest {
  private static final List<String> THREE = List.of("a", "b", "c");

  private static QuorumRule need(int count) {
    return QuorumRule.of(THREE, count);
  }

  private static PageQuorum page(int count) {
    return new PageQuorum(List.of(need(count)));
  }

  @Test
  void aPageQueriesAQuorumAndCompletesWithItsResponses() {
    PageQuorum page = page(2);
    assertEquals(List.of(new Ask("a"), new Ask("b")), page.begin());
    assertEquals(List.of(), page.answered("b"));
    assertFalse(page.isOver());
    assertEquals(List.of(new Answer(Set.of("a", "b"))), page.answered("a"));
    assertTrue(page.isOver());
  }

  @Test
  void aFailedReplicaIsReplacedByAnother() {
    PageQuorum page = page(2);
    page.begin();
    assertEquals(List.of(new Ask("c")), page.lost("a"));
    page.answered("b");
    assertEquals(List.of(new Answer(Set.of("b", "c"))), page.answered("c"));
  }

  @Test
  void eachHedgeAddsAReplicaAndLateResponsesAreIgnored() {
    PageQuorum page = page(1);
    page.begin();
    assertEquals(List.of(new Ask("b")), page.hedge());
    assertEquals(List.of(new Ask("c")), page.hedge());
    assertEquals(List.of(), page.hedge());
    assertEquals(List.of(new Answer(Set.of("b"))), page.answered("b"));
    assertEquals(List.of(), page.answered("a"));
    assertEquals(List.of(), page.expired());
  }

  @Test
  void aHedgeQueriesOneReplicaPerMissingResponse() {
    PageQuorum page = new PageQuorum(List.of(QuorumRule.of(List.of("a", "b", "c", "d", "e"), 3)));
    assertEquals(List.of(new Ask("a"), new Ask("b"), new Ask("c")), page.begin());
    page.answered("b");
    assertEquals(List.of(new Ask("d"), new Ask("e")), page.hedge());
    page.answered("d");
    assertEquals(List.of(new Answer(Set.of("b", "d", "e"))), page.answered("e"));
  }

  @Test
  void aPageFailsFastOnceAQuorumIsImpossible() {
    PageQuorum page = page(3);
    page.begin();
    assertEquals(List.of(new Refused(need(3), Set.of("c"))), page.lost("c"));
    assertEquals(List.of(), page.answered("a"));
  }

  @Test
  void aTimeoutRefusesThePageAndNamesTheSilentReplicas() {
    PageQuorum page = page(2);
    page.begin();
    page.answered("a");
    assertEquals(List.of(new Refused(need(2), Set.of("b"))), page.expired());
  }

  @Test
  void eachReplicaSetNeedsItsOwnQuorum() {
    QuorumRule left = QuorumRule.of(List.of("a", "b", "c"), 2);
    QuorumRule right = QuorumRule.of(List.of("a", "c", "d"), 2);
    PageQuorum page = new PageQuorum(List.of(left, right, left));
    assertEquals(List.of(new Ask("a"), new Ask("b"), new Ask("c")), page.begin());
    assertEquals(List.of(), page.answered("a"));
    assertEquals(List.of(), page.answered("b"));
    assertEquals(List.of(new Ask("d")), page.lost("c"));
    assertEquals(List.of(new Answer(Set.of("a", "b", "d"))), page.answered("d"));
  }

  @Test
  void aQuorumSizeOutOfRangeIsRejected() {
    assertThrows(IllegalArgumentException.class, () -> new PageQuorum(List.of(need(4))));
    assertThrows(IllegalArgumentException.class, () -> new PageQuorum(List.of(need(0))));
  }

  /**
   * Explores sequences of responses, failures and hedges over two slices that share two replicas.
   */
  @Test
  void everyFourEventSequenceEndsOnceAndRespectsEachQuorum() {
    exploreAll(4);
  }

  @Test
  @Tag("slow")
  void everyFiveEventSequenceEndsOnceAndRespectsEachQuorum() {
    exploreAll(5);
  }

  private static void exploreAll(int steps) {
    for (int count = 1; count <= 3; count++) {
      explore(
          List.of(need(count), QuorumRule.of(List.of("a", "c", "d"), count)),
          new ArrayList<>(),
          steps);
    }
  }

  private static void explore(List<QuorumRule> needs, List<String> sequence, int steps) {
    check(needs, sequence);
    if (sequence.size() == steps) {
      return;
    }
    for (String step : List.of("+a", "+b", "+c", "+d", "-a", "-b", "-c", "-d", "hedge")) {
      List<String> longer = new ArrayList<>(sequence);
      longer.add(step);
      explore(needs, longer, steps);
    }
  }

  private static void check(List<QuorumRule> needs, List<String> sequence) {
    PageQuorum page = new PageQuorum(needs);
    List<PageEffect> effects = new ArrayList<>(page.begin());
    for (String step : sequence) {
      effects.addAll(
          switch (step.charAt(0)) {
            case '+' -> page.answered(step.substring(1));
            case '-' -> page.lost(step.substring(1));
            default -> page.hedge();
          });
    }
    effects.addAll(page.expired());
    long ends = effects.stream().filter(e -> !(e instanceof Ask)).count();
    assertEquals(1, ends, () -> needs + " " + sequence + effects);
    assertEquals(effects.size(), effects.stream().distinct().count(), sequence::toString);
    if (effects.get(effects.size() - 1) instanceof Answer answer) {
      for (QuorumRule need : needs) {
        long have = need.replicas().stream().filter(answer.nodes()::contains).count();
        assertTrue(have >= need.size(), () -> needs + " " + sequence + effects);
        assertTrue(sequence.containsAll(answer.nodes().stream().map(node -> "+" + node).toList()));
      }
    }
  }
}
