package io.capstan.jepsen.run;

import java.util.List;
import java.util.stream.Stream;

/**
 * The throughput measured so far during a warm-up, and the decisions based on it.
 *
 * @param samples the number of requests served in each second, summed over all lanes
 */
record Throughput(Planner planner, List<Long> samples) {
  /** The fraction of the planned rate at which the store counts as warm. */
  private static final double WARM = 0.7;

  /** The fraction of a slow store's measured rate to request; high because it keeps warming up. */
  private static final double UTILIZATION = 0.9;

  private static final int SECONDS_MIN = 20;
  private static final int SECONDS_MAX = 90;

  /** The number of seconds over which a rate is averaged. */
  private static final int WINDOW = 5;

  /** A total number of clients that is too small to overload even a cold store. */
  static final int CLIENTS_SAFE = 24;

  /** No client is added at a higher mean latency. A request is hedged after 667 ms by default. */
  private static final double LATENCY_MAX_SECONDS = 0.2;

  Throughput {
    samples = List.copyOf(samples);
  }

  /** Returns a copy with the sample of one more second. */
  Throughput with(long served) {
    return new Throughput(planner, Stream.concat(samples.stream(), Stream.of(served)).toList());
  }

  /** Returns true if the last second reached most of the planned rate. */
  boolean isWarm() {
    return !samples.isEmpty()
        && last() >= (long) (WARM * planner.plan().ratePerLane() * planner.lanes());
  }

  /** Returns true if the store can take one more client on each lane. */
  boolean hasRoom(int clientsPerLane) {
    int clients = clientsPerLane * planner.lanes();
    // By Little's law, the mean latency is the number of clients divided by the throughput.
    return clientsPerLane < planner.plan().processes()
        && (samples.isEmpty()
            || clients + planner.lanes() <= CLIENTS_SAFE
            || clients <= LATENCY_MAX_SECONDS * last());
  }

  /**
   * Returns true if the warm-up should end: the store is warm, the time is up, or a verdict is in
   * reach and the last seconds of warming up shortened the run by less than they took.
   */
  boolean isOver() {
    int seconds = samples.size();
    if (isWarm() || seconds >= SECONDS_MAX) {
      return true;
    }
    if (seconds < SECONDS_MIN || planner.atRate(sustainableRate()).isEmpty()) {
      return false;
    }
    double before = rateUntil(seconds - WINDOW);
    return before > 0
        && planner.secondsNeeded(before) - planner.secondsNeeded(rateUntil(seconds)) < WINDOW;
  }

  /** Returns the rate per lane that the store serves without queueing, which may be zero. */
  int sustainableRate() {
    return (int) rateUntil(samples.size());
  }

  /** Uses the best window, so that one election or one stall does not set the rate of the run. */
  private double rateUntil(int second) {
    long best = 0;
    for (int end = 1; end <= second; end++) {
      List<Long> window = samples.subList(Math.max(0, end - WINDOW), end);
      best = Math.max(best, window.stream().mapToLong(Long::longValue).sum());
    }
    return UTILIZATION * best / WINDOW / planner.lanes();
  }

  private long last() {
    return samples.get(samples.size() - 1);
  }
}
