package io.capstan.server.strong.log;

import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;

/** A runtime with manually advanced clocks and real timers. */
public final class FakeRuntime implements AutoCloseable {
  public final AtomicLong nanos = new AtomicLong(1_000);
  public final AtomicLong wallMillis = new AtomicLong(1_700_000_000_000L);
  private final ScheduledExecutorService timers = Threads.scheduler("fake-timers");

  /** Returns a runtime that runs callbacks on the completing thread. */
  public ReplicaRuntime runtime() {
    return new ReplicaRuntime(
        nanos::get,
        () -> Instant.ofEpochMilli(wallMillis.get()),
        timers,
        Runnable::run,
        Randoms.seeded(1),
        ReplicaEvents.NONE,
        LogDisk.SYSTEM);
  }

  public void advance(Duration both) {
    nanos.addAndGet(both.toNanos());
    wallMillis.addAndGet(both.toMillis());
  }

  public long in(Duration duration) {
    return nanos.get() + duration.toNanos();
  }

  @Override
  public void close() {
    timers.shutdownNow();
  }
}
