package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.checker.liveness.Phase;
import io.capstan.jepsen.nemesis.Injection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FaultPhasesTest {
  private static final Set<String> ALL = Set.of("n1", "n2", "n3");
  private static final FaultPhases NATIVE = new FaultPhases(ALL, true, Duration.ofSeconds(20));
  private static final FaultPhases FIXED = new FaultPhases(ALL, false, Duration.ofSeconds(2));

  private static Set<String> served(
      FaultPhases phases, String fault, Set<String> nodes, List<Set<String>> sides) {
    Injection injection =
        new Injection(
            fault,
            "",
            Set.of(),
            nodes,
            sides,
            10,
            OptionalLong.of(11),
            20,
            OptionalLong.of(25),
            Optional.empty(),
            Optional.empty(),
            "");
    List<Phase> found = phases.of(List.of(injection), 0, 40);
    assertEquals(List.of(10L, 20L, 25L, 40L), found.stream().map(Phase::untilNanos).toList());
    assertEquals(found.get(1).nodes(), found.get(2).nodes());
    assertEquals(ALL, found.get(3).nodes());
    return found.get(1).nodes();
  }

  @Test
  void clientsOfAFaultyNodeMustBeServedIfTheyCanFailOver() {
    assertEquals(ALL, served(NATIVE, "disk-hang", Set.of("n1"), List.of()));
    assertEquals(Set.of("n2", "n3"), served(FIXED, "disk-hang", Set.of("n1"), List.of()));
  }

  @Test
  void onlyTheMajoritySideOfAPartitionMustBeServed() {
    Set<String> majority = Set.of("n2", "n3");
    assertEquals(
        majority, served(NATIVE, "partition-one", Set.of(), List.of(majority, Set.of("n1"))));
  }

  @Test
  void livenessIsNotRequiredWithoutAHealthyMajority() {
    assertEquals(Set.of(), served(NATIVE, "kill", Set.of("n1", "n2"), List.of()));
  }

  @Test
  void allClientsMustBeServedDespiteDroppedConnections() {
    assertEquals(ALL, served(FIXED, "connection-drop", Set.of(), List.of()));
  }

  @Test
  void slowDisksEverywhereMustServeRequestsWithALongTimeout() {
    assertEquals(ALL, served(NATIVE, "disk-very-slow-all", ALL, List.of()));
    assertEquals(Set.of(), served(FIXED, "disk-very-slow-all", ALL, List.of()));
  }
}
