package io.capstan.jepsen.workload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.checker.HistoryText;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.history.History;
import io.capstan.ring.Token;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SessionScopeTest {
  private static final Lane SPLIT = SimulatedLane.LANE.withShardStarts(Set.of(0, 64, 128));

  @ParameterizedTest
  @CsvSource({
    "0, 63, INVALID",
    "64, 127, INVALID",
    "128, 255, INVALID",
    "63, 64, UNKNOWN",
    "0, 128, UNKNOWN"
  })
  void writesAreOrderedUnlessASplitSeparatedTheirKeys(
      int first, int second, Verdict.Kind expected) {
    History history =
        HistoryText.of(
            """
            0 i write %1$s 1; 0 ok write %1$s 1; 0 i write %2$s 2; 0 ok write %2$s 2;
            1 i read %2$s nil; 1 ok read %2$s 2; 1 i read %1$s nil; 1 ok read %1$s nil
            """
                .formatted(keyIn(first), keyIn(second)));
    Judgement found =
        Workloads.named("session")
            .judge(
                new LaneHistory(SPLIT, history, history.events().size()), Bounds.defaults(() -> 0));
    assertEquals(expected, found.verdict(Guarantee.MONOTONIC_WRITES).orElseThrow().kind());
  }

  private static String keyIn(int slice) {
    return IntStream.range(0, 100_000)
        .mapToObj(number -> new Request("read", "k" + number, null, "n1"))
        .filter(read -> Token.sliceOf(read.prefixedWith(SPLIT).key().getBytes(UTF_8)) == slice)
        .findFirst()
        .orElseThrow()
        .key();
  }
}
