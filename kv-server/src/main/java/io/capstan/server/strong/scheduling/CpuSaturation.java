package io.capstan.server.strong.scheduling;

import com.sun.management.OperatingSystemMXBean;
import io.capstan.runtime.Ticker;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/**
 * A test of whether the CPUs of the machine, or the quota of the container, are used up. It samples
 * on demand, so an idle node pays nothing. Thread-safe.
 */
final class CpuSaturation implements BooleanSupplier {
  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final double BEGINS_AT = 0.9;

  /** Lower, because the reaction to saturation reduces the load. */
  private static final double ENDS_AT = 0.7;

  private final Ticker ticker;
  private final DoubleSupplier load;
  private final Executor sampler;
  private final AtomicLong sampledNanos;
  private volatile boolean saturated;

  /**
   * Creates a test that is false until its first sample.
   *
   * @param load returns the share of CPU time used since its last call, or a negative number
   * @param sampler runs {@code load}, which reads files
   */
  CpuSaturation(Ticker ticker, DoubleSupplier load, Executor sampler) {
    this.ticker = ticker;
    this.load = load;
    this.sampler = sampler;
    this.sampledNanos = new AtomicLong(ticker.nanos());
  }

  static double systemLoad() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getCpuLoad()
        : -1;
  }

  @Override
  public boolean getAsBoolean() {
    long last = sampledNanos.get();
    long now = ticker.nanos();
    if (now - last >= SAMPLE_NANOS && sampledNanos.compareAndSet(last, now)) {
      try {
        sampler.execute(() -> saturated = load.getAsDouble() >= (saturated ? ENDS_AT : BEGINS_AT));
      } catch (RejectedExecutionException shutDown) {
        // The node's last responses need no new sample.
      }
    }
    return saturated;
  }
}
