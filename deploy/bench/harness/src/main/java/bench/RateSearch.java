package bench;

import java.io.IOException;
import org.HdrHistogram.Histogram;

/** A bisection for the highest open-loop rate at which p99 latency stays under a limit. */
final class RateSearch {
  static final int P99_LIMIT_MILLIS = 50;
  static final double PROBE_SECONDS = 3;

  private static final int STEPS = 7;

  /** The upper bound as a multiple of the closed loop's throughput, which is only an estimate. */
  private static final double HEADROOM = 1.5;

  interface Probe {
    /** Runs a case for {@link RateSearch#PROBE_SECONDS}. */
    Measurement run(Workload workload) throws IOException, InterruptedException;
  }

  private RateSearch() {}

  /** Returns the fastest probe that met the limit, or a result without operations if none did. */
  static Measurement run(Workload search, Probe probe) throws IOException, InterruptedException {
    Measurement peak = probe.run(search.at(0));
    Measurement best = peak.with(search, new Tally());
    double low = 0;
    double high = HEADROOM * peak.throughput();
    for (int step = 0; step < STEPS; step++) {
      int rate = (int) Math.max(1, (low + high) / 2);
      Measurement result = probe.run(search.at(rate));
      if (meetsLimit(result)) {
        low = rate;
        best = result.with(search, result.tally());
      } else {
        high = rate;
      }
    }
    return best;
  }

  /** Counts overdue operations that never started as late, since they have no recorded latency. */
  private static boolean meetsLimit(Measurement result) {
    Histogram nanos = result.tally().all();
    double due = result.workload().rate() * (PROBE_SECONDS - P99_LIMIT_MILLIS / 1e3);
    long inTime = nanos.getCountBetweenValues(0, P99_LIMIT_MILLIS * 1_000_000L);
    return result.drained()
        && result.tally().failures().count() == 0
        && inTime >= 0.99 * Math.max(due, (double) nanos.getTotalCount());
  }
}
