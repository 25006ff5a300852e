package io.capstan.server.observability.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.CompilationMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.List;
import java.util.function.Supplier;

/** A few JVM metrics that show whether the JVM, rather than the store, is the bottleneck. */
final class JvmMeters {
  private static final double MILLIS_PER_SECOND = 1_000;

  private JvmMeters() {}

  /**
   * Registers the JVM metrics.
   *
   * @return the objects behind the counters, which the caller must retain because the registry
   *     references them weakly
   */
  static Object register(MeterRegistry registry) {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    gauge(registry, Metric.JVM_HEAP_USED, () -> memory.getHeapMemoryUsage().getUsed());
    gauge(registry, Metric.JVM_HEAP_MAX, () -> memory.getHeapMemoryUsage().getMax());
    gauge(registry, Metric.JVM_DIRECT_USED, JvmMeters::directBytes);
    gauge(registry, Metric.JVM_THREADS, ManagementFactory.getThreadMXBean()::getThreadCount);
    List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans();
    FunctionCounter.builder(Metric.JVM_GC.fullName(), collectors, JvmMeters::seconds)
        .description(Metric.JVM_GC.doc())
        .register(registry);
    CompilationMXBean compilers = ManagementFactory.getCompilationMXBean();
    if (compilers == null) { // An interpreter-only JVM has no JIT compiler.
      return collectors;
    }
    FunctionCounter.builder(Metric.JVM_COMPILATION.fullName(), compilers, JvmMeters::seconds)
        .description(Metric.JVM_COMPILATION.doc())
        .register(registry);
    return List.of(collectors, compilers);
  }

  private static void gauge(MeterRegistry registry, Metric metric, Supplier<Number> value) {
    Gauge.builder(metric.fullName(), value).description(metric.doc()).register(registry);
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> pool.getName().equals("direct"))
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }

  private static double seconds(CompilationMXBean compilers) {
    return compilers.getTotalCompilationTime() / MILLIS_PER_SECOND;
  }

  private static double seconds(List<GarbageCollectorMXBean> collectors) {
    return collectors.stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum()
        / MILLIS_PER_SECOND;
  }
}
