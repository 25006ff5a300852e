package io.capstan.server.strong.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RoundPermitsTest {
  private final AtomicLong now = new AtomicLong();
  private final ScheduledExecutorService timers = Threads.scheduler("test-timers");
  private final List<String> granted = new CopyOnWriteArrayList<>();
  private boolean saturated = true;
  private final RoundPermits permits =
      new RoundPermits(1, () -> saturated, new SharedTimeouts(now::get, timers), now::get);
  private final RoundPermits.Permit a = permits.create(() -> granted.add("a"));
  private final RoundPermits.Permit b = permits.create(() -> granted.add("b"));
  private final RoundPermits.Permit c = permits.create(() -> granted.add("c"));

  @AfterEach
  void close() {
    timers.shutdownNow();
  }

  @Test
  void noShardWaitsUnlessTheCpuIsSaturated() {
    saturated = false;

    assertTrue(a.acquire() && b.acquire() && c.acquire());
  }

  @Test
  void aBusyShardCannotOvertakeThoseThatWait() {
    assertTrue(a.acquire());
    assertFalse(b.acquire() || c.acquire());

    a.release();
    assertFalse(a.acquire());
    assertTrue(b.acquire());
    b.release();
    c.release();

    assertEquals(List.of("b", "c", "a"), granted);
  }

  @Test
  void aStalledShardDelaysTheOthersOnlyOnce() {
    assertTrue(a.acquire());
    assertFalse(b.acquire());

    now.addAndGet(RoundPermits.WAIT_MAX.toNanos());
    Await.until("the wait ends", () -> granted.contains("b"));
    b.release();

    assertTrue(b.acquire());
  }

  @Test
  void cpuSaturationHasHysteresis() {
    var loads = List.of(0.8, 0.95, 0.8, 0.6, -1.0).iterator();
    CpuSaturation cpu = new CpuSaturation(now::get, loads::next, Runnable::run);
    List<Boolean> states = new ArrayList<>();

    while (loads.hasNext()) {
      now.addAndGet(TimeUnit.SECONDS.toNanos(1));
      states.add(cpu.getAsBoolean());
    }

    assertEquals(List.of(false, true, true, false, false), states);
  }
}
