package io.capstan.server.observability.resources;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.DoubleSupplier;

/**
 * One reading of the counters of the JVM and the operating system.
 *
 * @param cpuNanos the CPU time of this process since it started, or negative if unknown
 * @param machineCpu the share of the machine's CPUs, or of the container's quota, that was in use
 *     since the previous reading, or negative if unknown
 * @param gcPauseMillis the total since the process started
 * @param residentBytes 0 if unknown
 */
public record ProcessUsage(
    int cpus,
    long cpuNanos,
    double machineCpu,
    long gcPauseMillis,
    long heapBytes,
    long heapLiveBytes,
    long heapMaxBytes,
    long residentBytes) {
  private static final Path STATUS = Path.of("/proc/self/status");

  public static ProcessUsage read() {
    Runtime runtime = Runtime.getRuntime();
    return new ProcessUsage(
        runtime.availableProcessors(),
        (long) fromSystem(() -> (double) system().getProcessCpuTime()),
        fromSystem(() -> system().getCpuLoad()),
        readGcPauses(),
        runtime.totalMemory() - runtime.freeMemory(),
        readLiveHeap(),
        runtime.maxMemory(),
        readResident());
  }

  private static double fromSystem(DoubleSupplier value) {
    try {
      return value.getAsDouble();
    } catch (RuntimeException | LinkageError | InternalError e) {
      return -1; // The runtime lacks jdk.management, or cannot parse the control groups.
    }
  }

  private static OperatingSystemMXBean system() {
    return (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
  }

  /** ZGC and Shenandoah report their concurrent work as "Cycles", apart from their pauses. */
  private static long readGcPauses() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> !collector.getName().endsWith("Cycles"))
        .mapToLong(GarbageCollectorMXBean::getCollectionTime)
        .sum();
  }

  private static long readLiveHeap() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .map(MemoryPoolMXBean::getCollectionUsage)
        .filter(Objects::nonNull)
        .mapToLong(MemoryUsage::getUsed)
        .sum();
  }

  private static long readResident() {
    try {
      return Files.readAllLines(STATUS, StandardCharsets.ISO_8859_1).stream()
          .filter(line -> line.startsWith("VmRSS:"))
          .mapToLong(line -> 1024 * Long.parseLong(line.replaceAll("\\D", "")))
          .sum();
    } catch (IOException | NumberFormatException e) {
      return 0; // Only Linux has the file.
    }
  }
}
