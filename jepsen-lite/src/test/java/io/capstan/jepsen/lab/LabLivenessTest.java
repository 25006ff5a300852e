package io.capstan.jepsen.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.NodePlan;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LabLivenessTest {
  private static final Outcome SAFE = new Outcome(1, "reclaimed", true, Map.of());

  private final LabLiveness liveness = new LabLiveness();

  @Test
  void aFailureCountsInThePhaseInWhichItsRequestWasSent() {
    CompletableFuture<String> request = new CompletableFuture<>();
    liveness.phase("outage");
    liveness.track(request);
    liveness.track(request);
    liveness.phase("recovery");
    request.completeExceptionally(CapstanException.of(Failure.OUTCOME_UNKNOWN, "late"));
    liveness.track(
        CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "down")));
    Outcome outcome = liveness.addTo(SAFE, false, /* mayRerun= */ true);
    assertEquals(
        "2 OUTCOME_UNKNOWN (outage), 1 UNAVAILABLE (recovery)",
        outcome.details().get("failures_by_phase"));
    assertTrue(outcome.asExpected());
    assertFalse(liveness.addTo(SAFE, true, /* mayRerun= */ true).asExpected());
  }

  @Test
  void aSeedPassesOnlyOnceARequestHasSucceeded() {
    assertFalse(liveness.addTo(SAFE, true, /* mayRerun= */ true).asExpected());
    liveness.track(CompletableFuture.completedFuture(""));
    assertTrue(liveness.addTo(SAFE, true, /* mayRerun= */ true).asExpected());
  }

  @Test
  @Tag("slow")
  void anExitCountsUnlessTheNodeWasKilled(@TempDir Path directory) {
    NodePlan plan = new NodePlan("n1", new NodePlan.Ports(1, 2, 3), directory, Map.of());
    LocalProcess killed = new LocalProcess(plan, List.of("cat"));
    killed.start();
    killed.kill();
    LocalProcess crashed = new LocalProcess(plan, List.of("sh", "-c", "exit 3"));
    crashed.start();
    crashed.awaitEnd();
    crashed.kill();
    liveness.finish(List.of(killed, crashed));
    assertEquals(new Verdict(Verdict.Kind.INVALID, "n1 exited with code 3"), liveness.verdict());
  }

  private static long seconds(int count) {
    return Duration.ofSeconds(count).toNanos();
  }

  private static Noise stalledFrom10To14() {
    Stall stall = new Stall(Stall.Source.HOST, seconds(10), seconds(14));
    return new Noise(
        List.of(stall),
        Duration.ofSeconds(4),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  void failuresAreUnknownOnlyIfAStallOverlapsEachOfThem() {
    AtomicLong now = new AtomicLong(seconds(9));
    LabLiveness timed = new LabLiveness(now::get);
    timed.measured(stalledFrom10To14());
    CompletableFuture<String> request = new CompletableFuture<>();
    timed.track(request);
    now.set(seconds(20));
    request.completeExceptionally(CapstanException.of(Failure.UNAVAILABLE, "late"));
    assertEquals(
        new Verdict(
            Verdict.Kind.UNKNOWN,
            "a host stall of 4.0 s can explain that requests failed: 1 UNAVAILABLE (load)"),
        timed.verdict());
    timed.track(request);
    assertEquals(Verdict.Kind.INVALID, timed.verdict().kind());
  }

  @ParameterizedTest
  @CsvSource({"15, VALID", "22, UNKNOWN", "23, INVALID"})
  void anOutageIsJudgedWithoutTheTimeOfAStall(int until, Verdict.Kind expected) {
    liveness.addOutage("writes", seconds(5), seconds(until));
    liveness.measured(stalledFrom10To14());
    assertEquals(expected, liveness.verdict().kind());
  }

  @Test
  void aShortStallDoesNotExcuseALongSeriesOfTimeouts() {
    liveness.measured(stalledFrom10To14());
    for (int sent = 1; sent < 16; sent++) {
      var timeout = CapstanException.of(Failure.DEADLINE_EXCEEDED, "late");
      liveness.addFailure("hang", timeout, seconds(sent), seconds(sent + 10));
    }
    assertEquals(Verdict.Kind.INVALID, liveness.verdict().kind());
  }

  @Test
  void noStallExcusesAWrongResponse() {
    LabLiveness timed = new LabLiveness(() -> seconds(12));
    timed.measured(stalledFrom10To14());
    timed.track(CompletableFuture.failedFuture(new IllegalStateException("a stale read")));
    assertEquals(Verdict.Kind.INVALID, timed.verdict().kind());
  }
}
