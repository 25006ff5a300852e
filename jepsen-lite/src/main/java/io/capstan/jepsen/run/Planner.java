package io.capstan.jepsen.run;

import static com.google.common.collect.Comparators.min;

import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.checker.run.Sufficiency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Fits a plan's length to a request rate, so that every lane can serve the requests that a verdict
 * needs.
 *
 * @param lanes the number of lanes that the run uses
 * @param enough the minimum activity required on each lane
 */
public record Planner(Plan plan, int lanes, Sufficiency enough) {
  /** A run is extended to at most this length, or to twice its planned length if that is more. */
  private static final Duration EXTENDED_MAX = Duration.ofMinutes(10);

  /** The factor by which planned requests exceed the minimum, because some fail. */
  private static final double MARGIN = 1.2;

  /** The fraction of its rate that a lane is expected to serve during a fault. */
  private static final double SHARE_UNDER_FAULT = 0.5;

  /** The maximum factor by which faults are stretched. Any further load follows the last fault. */
  private static final double STRETCH_MAX = 5;

  /** The shortfall in fault time, as a factor, that prolonging the last fault can make up for. */
  private static final double LAST_FAULT_SLACK = 1.5;

  /** The maximum number of repetitions of the last fault. */
  private static final int REPEATS_MAX = 3;

  /** The time without faults that suffices to judge liveness, also with pauses between requests. */
  private static final Duration QUIET_END = Liveness.BOUND.multipliedBy(3).dividedBy(2);

  /**
   * Returns the plan at its own rate: unchanged if twice its length serves enough requests, and
   * otherwise stretched. Returns empty if no run within {@link #limit} serves enough.
   */
  public Optional<Plan> atPlannedRate() {
    int rate = plan.ratePerLane();
    boolean suffices =
        2 * seconds(plan.length()) * rate >= enough.acknowledgedMin()
            && faultStretch(rate) <= LAST_FAULT_SLACK;
    return suffices ? Optional.of(plan) : atRate(rate);
  }

  /**
   * Returns the plan at the given rate per lane, stretched until it serves enough requests, or
   * empty if that would exceed {@link #limit}.
   */
  Optional<Plan> atRate(int rate) {
    if (rate < 1) {
      return Optional.empty();
    }
    double planned = seconds(plan.length());
    double needed = secondsNeeded(rate);
    double stretch = Math.min(STRETCH_MAX, Math.max(needed / planned, faultStretch(rate)));
    Duration length = Duration.ofMillis(Math.round(1e3 * Math.max(needed, planned * stretch)));
    boolean reachable =
        length.compareTo(limit(rate)) <= 0 && faultStretch(rate) <= STRETCH_MAX * LAST_FAULT_SLACK;
    return reachable ? Optional.of(plan.stretched(rate, length, stretch)) : Optional.empty();
  }

  /** Returns how long clients must send at a positive rate per lane, at least the planned time. */
  double secondsNeeded(double rate) {
    return Math.max(seconds(plan.length()), MARGIN * enough.acknowledgedMin() / rate);
  }

  /** Returns the longest time for which clients may send at the given rate per lane. */
  Duration limit(int rate) {
    Duration extended = min(EXTENDED_MAX, judgeable(rate));
    Duration doubled = plan.length().multipliedBy(2);
    return extended.compareTo(doubled) > 0 ? extended : doubled;
  }

  /**
   * Returns true if a lane that keeps its recent rate serves enough requests in the time left.
   *
   * @param served the total number of requests that the lane has served
   * @param recently the number that it served during the last {@code window}
   */
  boolean canCatchUp(long served, long recently, Duration window, Duration left) {
    return served + recently * seconds(left) / seconds(window) >= enough.acknowledgedMin();
  }

  /**
   * Appends a repetition of the last fault to the running plan, if a lane has served too few
   * requests under faults and the remaining repetitions can make up the difference.
   *
   * @param now the time since the first request
   * @param served the fewest requests that a lane has served under faults
   * @param gained by how much the last fault raised {@code served}
   */
  Plan afterLastFault(Plan running, Duration now, long served, long gained) {
    List<Plan.Step> steps = new ArrayList<>(running.steps());
    int repeatsLeft = REPEATS_MAX - (steps.size() - plan.steps().size());
    long lacking = enough.underFaultMin() - served;
    Plan.Step last = steps.get(steps.size() - 1);
    Duration at = Duration.ofMillis(now.toMillis() + last.length().toMillis() / 2);
    Duration end = at.plus(last.length());
    if (lacking <= 0
        || gained * repeatsLeft < lacking
        || end.compareTo(replayableLimit(running.ratePerLane())) > 0) {
      return running;
    }
    steps.add(new Plan.Step(last.fault(), at, last.length(), last.on()));
    return lastingUntil(running.with(steps), end);
  }

  /**
   * Extends the running plan if its faults have used up the time in which liveness was to be
   * judged.
   *
   * @param fitted the plan before its first fault
   * @param healed the time from the first request until the last fault healed
   */
  Plan withQuietEnd(Plan running, Plan fitted, Duration healed) {
    Duration planned =
        fitted.steps().stream()
            .map(step -> fitted.length().minus(step.at()).minus(step.length()))
            .reduce((earlier, later) -> later)
            .orElse(Duration.ZERO);
    if (planned.compareTo(Liveness.BOUND) <= 0) {
      return running;
    }
    Duration end = healed.plus(min(planned, QUIET_END));
    return lastingUntil(running, min(end, replayableLimit(running.ratePerLane())));
  }

  /** Returns the longest plan that a run may store, because a longer one could not be replayed. */
  private Duration replayableLimit(int rate) {
    return min(limit(rate), judgeable(rate));
  }

  private Duration judgeable(int rate) {
    return Duration.ofSeconds(Plan.REQUESTS_MAX / ((long) rate * Math.max(1, lanes)));
  }

  private static Plan lastingUntil(Plan running, Duration end) {
    return end.compareTo(running.length()) > 0
        ? running.stretched(running.ratePerLane(), end, 1)
        : running;
  }

  /** Returns the factor by which faults must be stretched to overlap with enough requests. */
  private double faultStretch(int rate) {
    double faulty = plan.steps().stream().mapToDouble(step -> seconds(step.length())).sum();
    return faulty == 0 ? 0 : enough.underFaultMin() / (SHARE_UNDER_FAULT * rate * faulty);
  }

  private static double seconds(Duration time) {
    return Math.max(0, time.toMillis()) / 1e3;
  }
}
