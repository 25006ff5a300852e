package io.capstan.jepsen.lab.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.run.Plan;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ShardsLabTest {
  @Test
  void tenSeedsInterruptEveryChangeInEveryWay() {
    Set<String> scheduled =
        LongStream.rangeClosed(1, 10)
            .boxed()
            .flatMap(seed -> new ShardsLab().plan(seed, false).steps().stream())
            .map(Plan.Step::fault)
            .collect(Collectors.toSet());

    assertEquals(
        Faults.DESCRIPTIONS.keySet().stream()
            .filter(name -> name.matches("(split|merge|replication)-.*"))
            .collect(Collectors.toSet()),
        scheduled);
  }
}
