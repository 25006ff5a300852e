package bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Cumulative resource usage on Linux. All times are in seconds.
 *
 * @param elapsed wall-clock time
 * @param client CPU time of this process
 * @param servers CPU time of the server processes together
 * @param machine CPU time of all processes and the kernel
 * @param steal CPU time that the hypervisor gave to other guests
 * @param serverPeakKib the largest resident set that any server has had
 * @param wakeUps the voluntary context switches of the servers
 */
record Usage(
    double elapsed,
    double client,
    double servers,
    double machine,
    double steal,
    long serverPeakKib,
    WakeUps wakeUps,
    IoCounters io) {
  private static final double TICKS_PER_SECOND = 100;

  /**
   * Reads the current counters.
   *
   * @throws IllegalStateException if a server has exited
   */
  static Usage now(List<Long> serverPids) throws IOException {
    // Reading hundreds of threads is slow, so it precedes the reading of the clock.
    WakeUps wakeUps = WakeUps.now(serverPids);
    // cpu user nice system idle iowait irq softirq steal
    String[] cpu = fields(Files.readAllLines(Path.of("/proc/stat")).get(0));
    return new Usage(
        System.nanoTime() / 1e9,
        cpuSeconds(ProcessHandle.current().pid()),
        cpuSeconds(serverPids),
        seconds(cpu, 1, 2, 3, 6, 7),
        seconds(cpu, 8),
        peakKib(serverPids),
        wakeUps,
        IoCounters.now(serverPids));
  }

  Usage since(Usage earlier) {
    return new Usage(
        elapsed - earlier.elapsed,
        client - earlier.client,
        servers - earlier.servers,
        machine - earlier.machine,
        steal - earlier.steal,
        serverPeakKib,
        wakeUps.since(earlier.wakeUps),
        io.since(earlier.io));
  }

  /** Returns the usage of this period and a later one together. */
  Usage plus(Usage later) {
    return new Usage(
        elapsed + later.elapsed,
        client + later.client,
        servers + later.servers,
        machine + later.machine,
        steal + later.steal,
        later.serverPeakKib,
        wakeUps.plus(later.wakeUps),
        io.plus(later.io));
  }

  /**
   * Attributes the store's work to a shorter time, while other processes keep their usage in cores.
   */
  Usage withElapsed(double seconds) {
    double share = seconds / elapsed;
    double own = client + servers;
    return new Usage(
        seconds,
        client,
        servers,
        own + (machine - own) * share,
        steal * share,
        serverPeakKib,
        wakeUps,
        io);
  }

  static double cpuSeconds(List<Long> pids) {
    return pids.stream().mapToDouble(Usage::cpuSeconds).sum();
  }

  private static double cpuSeconds(long pid) {
    Duration time =
        ProcessHandle.of(pid)
            .flatMap(process -> process.info().totalCpuDuration())
            .orElseThrow(() -> new IllegalStateException("server process " + pid + " has exited"));
    return time.toNanos() / 1e9;
  }

  private static long peakKib(List<Long> pids) throws IOException {
    long peak = 0;
    for (long pid : pids) {
      for (String line : Files.readAllLines(Path.of("/proc/" + pid + "/status"))) {
        if (line.startsWith("VmHWM:")) {
          peak = Math.max(peak, Long.parseLong(fields(line)[1]));
        }
      }
    }
    return peak;
  }

  private static double seconds(String[] ticks, int... columns) {
    long sum = 0;
    for (int column : columns) {
      sum += Long.parseLong(ticks[column]);
    }
    return sum / TICKS_PER_SECOND;
  }

  private static String[] fields(String line) {
    return line.strip().split("\\s+", -1);
  }
}
