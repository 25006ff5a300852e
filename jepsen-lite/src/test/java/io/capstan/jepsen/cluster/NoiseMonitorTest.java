package io.capstan.jepsen.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class NoiseMonitorTest {
  private static final long BEAT_MILLIS = NoiseMonitor.BEAT.toMillis();

  private long millis;
  private long stolenMillis;
  private final Queue<Runnable> loop = new ArrayDeque<>();

  /** A monitor on a machine that is always under full CPU pressure. A tick is a millisecond. */
  private final NoiseMonitor monitor =
      new NoiseMonitor(
          () -> millis * 1_000_000,
          nanos ->
              CpuCounters.parse(
                  nanos,
                  "cpu  %d 0 0 0 0 0 0 %d 7 7".formatted(millis - stolenMillis, stolenMillis),
                  "some avg10=99.00 avg60=99.00 avg300=99.00 total=" + millis * 1_000));

  private static Stall stall(Stall.Source source, long fromMillis, long untilMillis) {
    return new Stall(source, fromMillis * 1_000_000, untilMillis * 1_000_000);
  }

  private void beatAfter(long delayMillis) {
    millis += delayMillis;
    monitor.beat();
  }

  private void beatFor(long lengthMillis) {
    for (long i = 0; i < lengthMillis / BEAT_MILLIS; i++) {
      beatAfter(BEAT_MILLIS);
    }
  }

  @Test
  void cpuPressureAndShortLagsAreMeasuredButAreNoStalls() {
    for (int i = 0; i < 20; i++) {
      beatAfter(BEAT_MILLIS + 999);
    }
    assertEquals(
        new Noise(
            List.of(), Duration.ofMillis(999), Optional.empty(), Optional.of(100), Optional.of(0)),
        monitor.stop());
  }

  @Test
  void aLateBeatIsAHostStallEvenIfItIsStillDue() {
    beatAfter(BEAT_MILLIS + 1_000);
    millis = 4_000;
    assertEquals(
        List.of(stall(Stall.Source.HOST, 50, 1_050), stall(Stall.Source.HOST, 1_100, 4_000)),
        monitor.stop().stalls());
  }

  @Test
  void theProxiesAreOverloadedFromASlowProbeUntilAFastOne() {
    assertFalse(monitor.areProxiesOverloaded());
    monitor.watch(loop::add);
    beatFor(50);
    millis += 20;
    assertFalse(monitor.areProxiesOverloaded());
    millis += 1;
    assertTrue(monitor.areProxiesOverloaded());
    loop.remove().run();
    beatFor(50);
    assertTrue(monitor.areProxiesOverloaded());
    loop.remove().run();
    beatFor(50);
    assertFalse(monitor.areProxiesOverloaded());
    assertEquals(List.of(), monitor.stop().stalls());
  }

  @Test
  void aWaitingProbeIsAProxyStallEvenIfItNeverRuns() {
    monitor.watch(loop::add);
    beatFor(2_000);
    loop.remove().run();
    beatFor(3_000);
    assertEquals(1, loop.size());
    assertEquals(
        List.of(stall(Stall.Source.PROXY, 50, 2_000), stall(Stall.Source.PROXY, 2_050, 5_000)),
        monitor.stop().stalls());
  }

  @Test
  void aLoopThatWasShutDownDoesNotStall() {
    monitor.watch(task -> {
      throw new RejectedExecutionException();
    });
    beatFor(3_000);
    assertEquals(List.of(), monitor.stop().stalls());
  }

  @Test
  void aSecondIsAStallIfHalfOfItWasStolen() {
    stolenMillis = 499;
    beatFor(1_000);
    stolenMillis += 500;
    beatFor(2_000);
    assertEquals(List.of(stall(Stall.Source.STEAL, 1_000, 2_000)), monitor.stop().stalls());
  }

  @Test
  void aSystemWithoutCountersHasNeitherPressureNorSteal() {
    NoiseMonitor bare =
        new NoiseMonitor(() -> millis * 1_000_000, nanos -> CpuCounters.parse(nanos, "", ""));
    millis = 60;
    assertEquals("0 stalls; longest lag 10 ms on the host", bare.stop().summary());
  }
}
