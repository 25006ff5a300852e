package io.capstan.jepsen.report;

import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.run.RunResult;
import java.util.LongSummaryStatistics;

/**
 * The clock of a run, in seconds since its first request or first fault, whichever is earlier.
 *
 * @param originNanos the start of the run on the history's clock
 * @param seconds the duration until the last response or the end of the last fault, including
 *     recovery
 */
record RunClock(long originNanos, double seconds) {
  private static final double SHORTEST_SECONDS = 0.001;

  static RunClock of(RunResult result) {
    LongSummaryStatistics times = new LongSummaryStatistics();
    for (RunResult.LaneResult lane : result.lanes()) {
      for (Operation operation : lane.operations()) {
        times.accept(operation.invoke().nanos());
        times.accept(operation.end().nanos());
      }
    }
    for (Injection injection : result.injections()) {
      times.accept(injection.injectedNanos());
      times.accept(injection.endedNanos());
      injection.healedNanos().ifPresent(times);
    }
    long origin = times.getCount() == 0 ? 0 : times.getMin();
    double seconds = times.getCount() == 0 ? 0 : Numbers.inSeconds(times.getMax() - origin);
    return new RunClock(origin, Math.max(SHORTEST_SECONDS, seconds));
  }

  double seconds(long nanos) {
    return Numbers.inSeconds(nanos - originNanos);
  }

  /** Returns a phrase with the length of a stall and the time at which it began. */
  String describe(Stall stall) {
    double begun = seconds(stall.fromNanos());
    return stall.describe()
        + (begun < 0 ? " before the first request" : " at " + Numbers.seconds(begun));
  }
}
