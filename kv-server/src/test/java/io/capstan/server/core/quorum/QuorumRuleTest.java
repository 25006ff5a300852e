package io.capstan.server.core.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compares the rule's arithmetic with an enumeration of all sets of replicas. */
class QuorumRuleTest {
  private static final List<String> REPLICAS = List.of("a1", "a2", "a3", "b1", "b2", "c1");

  private static final QuorumRule LOCAL =
      QuorumRule.majorityIn("a", REPLICAS, QuorumRuleTest::region);
  private static final List<QuorumRule> RULES =
      List.of(
          QuorumRule.of(REPLICAS, 1),
          QuorumRule.majority(REPLICAS),
          QuorumRule.of(REPLICAS, 5),
          QuorumRule.all(REPLICAS),
          LOCAL,
          QuorumRule.majorityIn("b", REPLICAS, QuorumRuleTest::region),
          QuorumRule.eachMajority(REPLICAS, QuorumRuleTest::region),
          LOCAL.and(QuorumRule.majority(REPLICAS)));
  private static final List<List<String>> SETS =
      IntStream.range(0, 1 << REPLICAS.size())
          .mapToObj(bits ->
              REPLICAS.stream()
                  .filter(node -> ((bits >> REPLICAS.indexOf(node)) & 1) == 1)
                  .toList())
          .toList();

  @Test
  void aGlobalMajorityNeedNotIntersectALocalOne() {
    List<String> global = List.of("a1", "b1", "b2", "c1");
    assertTrue(QuorumRule.majority(REPLICAS).isMetBy(global::contains));
    assertFalse(LOCAL.isIntersectedBy(global::contains));
    assertEquals("2 of the replicas [a1, a2, a3] (region a)", LOCAL.toString());
  }

  @Test
  void nothingMeetsTheMajorityOfARegionWithoutReplicas() {
    assertFalse(QuorumRule.majorityIn("z", REPLICAS, QuorumRuleTest::region).isMetBy(node -> true));
  }

  @Test
  void conjunctionAndImplicationMatchTheirQuorums() {
    for (QuorumRule one : RULES) {
      for (QuorumRule other : RULES) {
        List<List<String>> both = quorums(one).stream().filter(quorums(other)::contains).toList();
        assertEquals(both, quorums(one.and(other)));
        assertEquals(both.equals(quorums(one)), one.implies(other), one + " implies " + other);
      }
    }
  }

  @Test
  void aCompletionIsASmallestQuorum() {
    for (QuorumRule rule : RULES) {
      assertEquals(rule.size(), rule.completion(node -> false, node -> true).size());
      for (List<String> present : SETS) {
        List<String> all = new ArrayList<>(present);
        all.addAll(rule.completion(present::contains, node -> true));
        assertTrue(rule.isMetBy(all::contains));
        assertEquals(
            quorums(rule).stream()
                .filter(set -> set.containsAll(present))
                .mapToInt(List::size)
                .min()
                .orElseThrow(),
            all.size());
      }
    }
  }

  private static String region(String node) {
    return node.substring(0, 1);
  }

  private static List<List<String>> quorums(QuorumRule rule) {
    return SETS.stream().filter(set -> rule.isMetBy(set::contains)).toList();
  }
}
