package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.metadata.VoterSteps.Step;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class VoterStepsTest {
  private static final List<String> NODES = List.of("1", "2", "3", "4", "5", "6");

  @Test
  void aVoterIsAddedBeforeTheOneThatItReplacesIsRemoved() {
    List<String> planned = List.of("1", "2", "4");

    assertEquals(
        Optional.of(new Step(true, "4")),
        VoterSteps.next(Set.of("1", "2", "3"), planned, "1", Set.of("3")));
    assertEquals(
        Optional.of(new Step(false, "3")),
        VoterSteps.next(Set.of("1", "2", "3", "4"), planned, "1", Set.of()));
  }

  @Test
  void anUnresponsiveSurplusVoterIsRemovedBeforeAnotherIsAdded() {
    assertEquals(
        Optional.of(new Step(false, "4")),
        VoterSteps.next(Set.of("1", "2", "3", "4"), List.of("1", "2", "5"), "1", Set.of("4")));
  }

  @Test
  void everyPlanIsReachedWithoutDetoursOrFewerReplicas() {
    List<List<String>> groups =
        IntStream.range(1, 1 << NODES.size()).mapToObj(VoterStepsTest::subset).toList();
    for (List<String> from : groups) {
      for (List<String> planned : groups) {
        requireReached(from, planned);
      }
    }
  }

  private static List<String> subset(int bits) {
    return IntStream.range(0, NODES.size())
        .filter(i -> (bits >> i & 1) == 1)
        .mapToObj(NODES::get)
        .toList();
  }

  private static void requireReached(List<String> from, List<String> planned) {
    Set<String> voters = new TreeSet<>(from);
    while (!voters.equals(Set.copyOf(planned))) {
      // A leader that is to leave hands over as soon as a planned voter exists.
      String leader =
          voters.stream().filter(planned::contains).findFirst().orElse(voters.iterator().next());
      Step step = VoterSteps.next(voters, planned, leader, Set.of()).orElseThrow();

      assertEquals(step.adds(), planned.contains(step.voter()));
      assertTrue(step.adds() ? voters.add(step.voter()) : voters.remove(step.voter()));
      assertTrue(voters.contains(leader));
      assertTrue(voters.size() >= Math.min(from.size(), planned.size()));
    }
  }
}
