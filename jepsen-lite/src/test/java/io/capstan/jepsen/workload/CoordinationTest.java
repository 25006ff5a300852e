package io.capstan.jepsen.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each operation is {@code PROCESS FROM TO VERB [ASKED] > [ANSWER]}, in milliseconds; leases last 2
 * s.
 */
class CoordinationTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "lock          | MUTUAL_EXCLUSION | VALID   | 1 0 1 lock > 5; 1 2 3 unlock >; 2 1 4 lock > 6",
        "lock          | MUTUAL_EXCLUSION | INVALID | 1 0 1 lock > 5; 1 2 3 unlock >; 2 4 5 lock > 4",
        "lock          | MUTUAL_EXCLUSION | INVALID | 1 0 2 lock > 5; 2 1 3 lock > 5",
        "lock          | MUTUAL_EXCLUSION | INVALID | 1 0 1 lock > 5; 2 2 3 read-holder > 4",
        "lock          | MUTUAL_EXCLUSION | VALID   | 1 0 1 lock > 5; 2 2100 2101 lock > 6; 1 3000 3001 unlock >",
        "lock-unfenced | MUTUAL_EXCLUSION | INVALID | 1 0 1 lock > 5; 2 2100 2101 lock > 6; 1 3000 3001 unlock >",
        "lock-unfenced | MUTUAL_EXCLUSION | VALID   | 1 0 1 lock > 5; 1 2 5 unlock >; 2 1 4 lock > 6",
        "lock          | LEASE_TIME       | VALID   | 1 0 1 lock > 5; 2 2100 2101 lock > 6; 1 3000 3001 unlock >",
        "lock          | LEASE_TIME       | INVALID | 1 0 1 lock > 5; 2 1900 1901 lock > 6; 1 3000 3001 unlock >",
        "lease         | LEASE_TIME       | VALID   | 1 0 1 grant 7 >; 1 2001 2002 read-leased >",
        "lease         | LEASE_TIME       | INVALID | 1 0 1 grant 7 >; 1 1000 1001 renew >; 1 2500 2501 read-leased >",
        "lease         | LEASE_TIME       | INVALID | 1 0 1 grant 7 >; 1 1000 1001 renew > false",
        "lease         | LEASE_TIME       | VALID   | 1 0 1 grant 7 >; 1 2 3 revoke >; 1 4 5 read-leased >",
        "lease         | LEASE_TIME       | VALID   | 1 0 1 grant 7 >; 2 20000 20001 read-leased > 7",
        "lock          | LEASE_TIME       | INVALID | 1 0 5 lock > 5; 2 1 2 lock > 7; 2 3 4 unlock >",
        "lease         | NO_RESURRECTION  | VALID   | 1 0 1 grant 7 >; 1 2 3 revoke >; 1 4 5 renew > false",
        "lease         | NO_RESURRECTION  | INVALID | 1 0 1 grant 7 >; 1 2 3 revoke >; 1 4 5 read-leased > 7",
        "lease         | NO_RESURRECTION  | INVALID | 1 0 1 grant 7 >; 1 2500 2501 read-leased >; 1 2600 2601 renew >",
        "watch         | LINEARIZABLE     | VALID   | 1 0 1 publish 1 >; 1 2 3 publish 2 >; 2 4 5 read-watched > [1 2]",
        "watch         | LINEARIZABLE     | INVALID | 1 0 1 publish 1 >; 1 2 3 publish 2 >; 2 4 5 read-watched > [2 1]",
        "watch         | LINEARIZABLE     | INVALID | 1 0 1 publish 1 >; 1 2 3 publish 2 >; 2 4 5 read-watched > [2]",
        "watch         | NO_DUPLICATES    | INVALID | 1 0 1 publish 1 >; 2 4 5 read-watched > [1 1]",
      })
  void handwrittenHistoriesGetTheExpectedVerdicts(
      String workload, Guarantee guarantee, Verdict.Kind kind, String operations) {
    String key = workload.split("-", -1)[0] + "-k";
    List<Event> events = new ArrayList<>();
    for (String operation : operations.split("; ", -1)) {
      String[] sides = operation.split(" > ?", -1);
      String[] words = sides[0].split(" ", -1);
      Event invoke =
          new Event(
              Event.Type.INVOKE,
              Integer.parseInt(words[0]),
              nanos(words[1]),
              "n1",
              "lane",
              words[3],
              key,
              words.length > 4 ? words[4] : null);
      events.add(invoke);
      events.add(invoke.end(Event.Type.OK, nanos(words[2]), sides[1].isEmpty() ? null : sides[1]));
    }
    events.sort(Comparator.comparingLong(Event::nanos));
    LaneHistory lane = new LaneHistory(SimulatedLane.LANE, History.recorded(events), events.size());

    Verdict verdict =
        Workloads.named(workload)
            .judge(lane, SimulatedLane.BOUNDS)
            .verdict(guarantee)
            .orElseThrow();

    assertEquals(kind, verdict.kind(), verdict::reason);
  }

  @Test
  void aLeaseThatNeverExpiresOnAnAvailableStoreIsInvalid() {
    String reads =
        IntStream.rangeClosed(1, 11)
            .mapToObj(i -> "; 1 %d000 %1$d001 read-leased > 7".formatted(i))
            .collect(Collectors.joining());

    handwrittenHistoriesGetTheExpectedVerdicts(
        "lease", Guarantee.LEASE_TIME, Verdict.Kind.INVALID, "1 0 1 grant 7 >" + reads);
  }

  private static long nanos(String millis) {
    return Duration.ofMillis(Long.parseLong(millis)).toNanos();
  }
}
