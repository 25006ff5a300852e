package bench;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The rows that have expired but are still stored, under a load with a constant TTL. Removal comes
 * in bursts, so growth shows in the peaks of the backlog's age. Times are in seconds. Not
 * thread-safe.
 */
final class Backlog {
  private final double ttl;
  private final double duration;
  private final double[] peakOfHalf = new double[2];

  /** The readings that include a row that is still stored, oldest first. */
  private final Deque<Reading> stored = new ArrayDeque<>();

  private record Reading(double time, long written) {}

  /** Creates the backlog of a load that runs for one TTL, and then for {@code duration}. */
  Backlog(double ttl, double duration) {
    this.ttl = ttl;
    this.duration = duration;
  }

  /** Adds the numbers of rows written and removed in the first {@code time} seconds of the load. */
  void add(double time, long written, long removed) {
    stored.add(new Reading(time, written));
    while (!stored.isEmpty() && stored.getFirst().written() <= removed) {
      stored.removeFirst();
    }
    double age = stored.isEmpty() ? 0 : time - stored.getFirst().time() - ttl;
    int half = time <= ttl + duration / 2 ? 0 : 1;
    peakOfHalf[half] = Math.max(peakOfHalf[half], age);
  }

  /** Returns the longest time that an expired row has waited in the first half of the duration. */
  double earlyPeak() {
    return peakOfHalf[0];
  }

  /** Returns the same for the second half. */
  double latePeak() {
    return peakOfHalf[1];
  }
}
