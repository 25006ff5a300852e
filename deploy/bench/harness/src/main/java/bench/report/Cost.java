package bench.report;

import java.util.Locale;
import java.util.OptionalDouble;

/** A figure for which lower is better. Each applies only to the cases in which it is meaningful. */
enum Cost {
  SERVER_CORES("server CPU, cores", 3),
  WAKEUPS_OP("wake-ups per op", 2),
  WAKEUPS_S("wake-ups per second", 0),
  READ_BYTES_OP("bytes read per op", 0),
  DISK_READ_BYTES_OP("disk bytes read per op", 0),
  DISK_WRITTEN_BYTES_OP("disk bytes written per op", 0),
  RTT_MS("round trip, ms", 1),
  P50_RTTS("p50 / round trip", 2),
  FAILOVER_MS("failover, ms", 0),
  FIRST_REMOVAL_MS("delay of the first expired row's removal, ms", 0),
  LAST_REMOVAL_MS("delay of the last expired row's removal, ms", 0);

  final String title;
  final int decimals;

  Cost(String title, int decimals) {
    this.title = title;
    this.decimals = decimals;
  }

  /** Returns the figure's name in the JSON report. */
  String field() {
    return name().toLowerCase(Locale.ROOT);
  }

  OptionalDouble of(Sample sample) {
    Sample.Case work = sample.benchmarkCase();
    OptionalDouble none = OptionalDouble.empty();
    return switch (this) {
      case SERVER_CORES -> work.isIdle() || work.rate() > 0 ? sample.number("server_cpu") : none;
      case WAKEUPS_OP -> divide(sample.number("wakeups_s"), sample.throughput());
      case WAKEUPS_S -> work.isIdle() ? sample.number("wakeups_s") : none;
      case READ_BYTES_OP -> divide(sample.number("read_bytes_s"), sample.throughput());
      case DISK_READ_BYTES_OP -> divide(sample.number("disk_read_bytes_s"), sample.throughput());
      case DISK_WRITTEN_BYTES_OP ->
          divide(sample.number("disk_written_bytes_s"), sample.throughput());
      case RTT_MS -> divide(sample.number("rtt_us"), 1000);
      case P50_RTTS ->
          sample.throughput() > 0
              ? divide(sample.number("p50_us"), sample.number("rtt_us").orElse(0))
              : none;
      case FAILOVER_MS, FIRST_REMOVAL_MS, LAST_REMOVAL_MS -> sample.number(field());
    };
  }

  private static OptionalDouble divide(OptionalDouble dividend, double divisor) {
    return dividend.isPresent() && divisor > 0
        ? OptionalDouble.of(dividend.getAsDouble() / divisor)
        : OptionalDouble.empty();
  }
}
