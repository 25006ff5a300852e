package io.capstan.jepsen.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A reading of Linux's cumulative counters of CPU contention. A counter that the system lacks is
 * negative.
 *
 * @param nanos the time of the reading
 * @param ticks the time of all CPUs, in clock ticks
 * @param stolenTicks the ticks that the hypervisor withheld
 * @param waitedMicros the time in which some thread waited for a CPU
 */
record CpuCounters(long nanos, long ticks, long stolenTicks, long waitedMicros) {
  /** Eight fields, the last of which is steal. Later ones repeat parts of the first two. */
  private static final Pattern STAT = Pattern.compile("cpu +((?:\\d+ ){7}(\\d+)).*");

  private static final Pattern PRESSURE = Pattern.compile("some .*total=(\\d+)");

  static CpuCounters read(long nanos) {
    return parse(nanos, firstLine("/proc/stat"), firstLine("/proc/pressure/cpu"));
  }

  /** Parses the first lines of {@code /proc/stat} and {@code /proc/pressure/cpu}. */
  static CpuCounters parse(long nanos, String statLine, String pressureLine) {
    Matcher pressure = PRESSURE.matcher(pressureLine);
    long waited = pressure.matches() ? Long.parseLong(pressure.group(1)) : -1;
    Matcher stat = STAT.matcher(statLine);
    if (!stat.matches()) {
      return new CpuCounters(nanos, -1, -1, waited);
    }
    long ticks = Stream.of(stat.group(1).split(" ", -1)).mapToLong(Long::parseLong).sum();
    return new CpuCounters(nanos, ticks, Long.parseLong(stat.group(2)), waited);
  }

  private static String firstLine(String file) {
    try (var in = Files.newBufferedReader(Path.of(file))) {
      return Optional.ofNullable(in.readLine()).orElse("");
    } catch (IOException unsupported) {
      return "";
    }
  }

  Optional<Integer> stealPercentSince(CpuCounters earlier) {
    return percent(earlier.stolenTicks, stolenTicks, ticks - earlier.ticks);
  }

  Optional<Integer> pressurePercentSince(CpuCounters earlier) {
    return percent(earlier.waitedMicros, waitedMicros, (nanos - earlier.nanos) / 1_000);
  }

  private static Optional<Integer> percent(long before, long after, long whole) {
    return before < 0 || after < before || whole <= 0
        ? Optional.empty()
        : Optional.of((int) Math.min(100, 100 * (after - before) / whole));
  }
}
