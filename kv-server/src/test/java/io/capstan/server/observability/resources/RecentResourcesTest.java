package io.capstan.server.observability.resources;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.observability.metrics.SyncTotals;
import io.capstan.server.observability.resources.RecentResources.Reading;
import io.capstan.v1.ResourceSample;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class RecentResourcesTest {
  private static final SyncTotals NO_SYNCS = new SyncTotals(7, 700);

  @Test
  void aSampleHasTheDifferencesSinceThePreviousOne() {
    List<ResourceSample> samples =
        run(
            600,
            second ->
                new Reading(
                    new ProcessUsage(4, second * 1_000_000_000, 0.5, second * 125, 3, 2, 9, 20),
                    new SyncTotals(second * 10, second * 30_000),
                    NO_SYNCS,
                    Map.of("n2", 250L)));
    assertEquals(60, samples.size());
    assertEquals(
        ResourceSample.newBuilder()
            .setUptimeMillis(305_000)
            .setCpus(4)
            .setProcessCpu(0.25f)
            .setMachineCpu(0.5f)
            .setGcPauses(0.125f)
            .setHeapBytes(3)
            .setHeapLiveBytes(2)
            .setHeapMaxBytes(9)
            .setResidentBytes(20)
            .setSyncMicros(3_000)
            .putRoundTripMicros("n2", 250)
            .build(),
        samples.get(0));
  }

  @Test
  void unknownCpuUsageIsAbsentInsteadOfZero() {
    var unknown = new ProcessUsage(4, -1, Double.NaN, 0, 3, 2, 9, 0);
    ResourceSample sample =
        run(5, second -> new Reading(unknown, NO_SYNCS, NO_SYNCS, Map.of())).get(0);
    assertFalse(sample.hasProcessCpu());
    assertFalse(sample.hasMachineCpu());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void thisProcessUsesCpuAndMemory() {
    ProcessUsage usage = ProcessUsage.read();
    assertTrue(usage.cpuNanos() > 0 && usage.residentBytes() > 10 << 20, usage::toString);
  }

  private static List<ResourceSample> run(int seconds, LongFunction<Reading> atSecond) {
    var second = new AtomicLong();
    var recent =
        new RecentResources(
            () -> atSecond.apply(second.get()), () -> Duration.ofSeconds(second.get()).toNanos());
    while (second.incrementAndGet() <= seconds) {
      recent.sampleIfDue();
    }
    return recent.all();
  }
}
