package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.store.Reach;
import io.capstan.jepsen.workload.Lane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegionalLivenessTest {
  private static final long SECOND = 1_000_000_000L;
  private static final RegionalLiveness LIVENESS =
      new RegionalLiveness(
          RegionLayout.parse("eu=3,us=2,ap=1"),
          new FaultPhases(nodes("123456"), true, Duration.ofSeconds(3)),
          List.of());

  private static Set<String> nodes(String digits) {
    return digits.chars().mapToObj(digit -> "n" + (char) digit).collect(Collectors.toSet());
  }

  private static Injection fault(String name, String down, String sides) {
    return new Injection(
        name,
        "",
        Set.of(),
        nodes(down),
        Stream.of(sides.split(" "))
            .filter(side -> !side.isEmpty())
            .map(RegionalLivenessTest::nodes)
            .toList(),
        20 * SECOND,
        OptionalLong.of(20 * SECOND),
        40 * SECOND,
        OptionalLong.of(40 * SECOND),
        Optional.empty(),
        Optional.empty(),
        "");
  }

  @ParameterizedTest
  @CsvSource({
    "partition-region, '', 123 456, LOCAL_MAJORITY, 123456",
    "partition-region, '', 123 456, VOTERS, 456",
    "partition-region, '', 123 456, MAJORITY, ''",
    "partition-region, '', 12345 6, EACH_MAJORITY, ''",
    "partition-halves, '', 124 356, VOTERS, ''",
    "partition-halves, '', 124 356, LOCAL_MAJORITY, 126",
    "kill, 1, '', EACH_MAJORITY, 123456",
    "kill, 4, '', LOCAL_MAJORITY, 1236",
    "kill, 6, '', VOTERS, 123456",
    "split-kill, '', '', LOCAL_MAJORITY, 123",
  })
  void clientsMustBeServedWhereverTheirQuorumIsReachable(
      String name, String down, String sides, Reach reach, String served) {
    assertEquals(nodes(served), LIVENESS.available(reach, fault(name, down, sides)));
  }

  @ParameterizedTest
  @CsvSource({"n2, read, INVALID", "n4, read, VALID", "n4, write, INVALID"})
  void aCutExcusesOnlyTheReadsOfSessionsThatChangeRegion(
      String origin, String failing, Verdict.Kind expected) {
    List<Event> events = new ArrayList<>();
    for (int second = 0; second < 60; second++) {
      String verb = second % 2 == 0 ? "write" : "read";
      Event invoke =
          new Event(
              Event.Type.INVOKE,
              0,
              second * SECOND,
              second == 0 ? origin : "n1",
              "",
              verb,
              "k",
              null);
      boolean fails = verb.equals(failing) && second >= 20 && second < 40;
      events.add(invoke);
      events.add(invoke.end(fails ? Event.Type.FAIL : Event.Type.OK, invoke.nanos() + 1, null));
    }
    Lane lane = new Lane("local-session", "", "", Set.of(), Optional.empty(), false, true, false);

    var result =
        LIVENESS.check(
            lane,
            Operation.of(events),
            List.of(fault("partition-region", "", "123 456")),
            0,
            60 * SECOND);

    assertEquals(expected, result.verdict().kind(), result::toString);
  }
}
