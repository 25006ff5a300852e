package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.junit.jupiter.api.Test;

class LeadershipTest {
  private static final Set<String> THREE = Set.of("a", "b", "c");
  private static final Set<String> FOUR = Set.of("a", "b", "c", "d");

  @Test
  void onlyTwoDifferentVotersAreAMajorityOfThree() {
    Leadership stable = new Leadership(1, 9, THREE, Set.of(), 9);
    assertTrue(stable.isStableMajority("a", "b"));
    assertFalse(stable.isStableMajority("a", "a"));
    assertFalse(stable.isStableMajority("a", "d"));
    assertFalse(stable.isStableMajority("d", "b"));
  }

  @Test
  void twoVotersDoNotSufficeInALargerJointOrUncommittedConfiguration() {
    assertFalse(new Leadership(1, 9, FOUR, Set.of(), 9).isStableMajority("a", "b"));
    assertFalse(new Leadership(1, 9, THREE, FOUR, 9).isStableMajority("a", "b"));
    assertFalse(new Leadership(1, 9, THREE, Set.of(), 10).isStableMajority("a", "b"));
  }
}
