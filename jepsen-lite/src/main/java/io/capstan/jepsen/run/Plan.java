package io.capstan.jepsen.run;

import io.capstan.client.shell.local.RegionLayout;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The specification of a run. Runs of the same plan differ only through the nondeterminism of
 * processes and networks.
 *
 * @param target the name of the store
 * @param backend the name of the network backend
 * @param workload the name of the workload
 * @param lanes the names of the lanes
 * @param nodes the number of nodes
 * @param processes the number of clients per lane
 * @param ratePerLane the maximum requests per second on each lane
 * @param length the duration of the load, excluding startup and the final reads
 * @param seed the seed for all random choices
 * @param steps the fault schedule
 * @param regions the region of each node, if the cluster has regions
 */
public record Plan(
    String target,
    String backend,
    String workload,
    List<String> lanes,
    int nodes,
    int processes,
    int ratePerLane,
    Duration length,
    long seed,
    List<Step> steps,
    Optional<RegionLayout> regions) {
  /** The maximum number of requests in a run. The history must fit in memory to be checked. */
  public static final long REQUESTS_MAX = 500_000;

  public Plan {
    lanes = List.copyOf(lanes);
    steps = List.copyOf(steps);
  }

  /** Creates a plan for a cluster without regions. */
  public Plan(
      String target,
      String backend,
      String workload,
      List<String> lanes,
      int nodes,
      int processes,
      int ratePerLane,
      Duration length,
      long seed,
      List<Step> steps) {
    this(
        target,
        backend,
        workload,
        lanes,
        nodes,
        processes,
        ratePerLane,
        length,
        seed,
        steps,
        Optional.empty());
  }

  /** Throws {@link IllegalArgumentException} if the plan exceeds {@link #REQUESTS_MAX}. */
  void requireWithinBound(int lanesUsed) {
    double requests = length.toMillis() / 1e3 * ratePerLane * lanesUsed;
    if (requests > REQUESTS_MAX) {
      throw new IllegalArgumentException(
          "%.0f requests (%d per second on each of %d lanes, for %d s) are more than the %d that can"
                  .formatted(requests, ratePerLane, lanesUsed, length.toSeconds(), REQUESTS_MAX)
              + " be checked; use fewer lanes, less time or a lower rate");
    }
  }

  /** Returns true if the name of any scheduled fault matches. */
  public boolean injects(Predicate<String> fault) {
    return steps.stream().map(Step::fault).anyMatch(fault);
  }

  public Plan with(List<Step> others) {
    return new Plan(
        target,
        backend,
        workload,
        lanes,
        nodes,
        processes,
        ratePerLane,
        length,
        seed,
        others,
        regions);
  }

  /** Returns a copy with another rate and length, and with the fault times multiplied. */
  Plan stretched(int rate, Duration newLength, double times) {
    return new Plan(
        target,
        backend,
        workload,
        lanes,
        nodes,
        processes,
        rate,
        newLength,
        seed,
        steps.stream()
            .map(step ->
                new Step(
                    step.fault(),
                    multiply(step.at(), times),
                    multiply(step.length(), times),
                    step.on()))
            .toList(),
        regions);
  }

  private static Duration multiply(Duration time, double times) {
    return Duration.ofMillis((long) (time.toMillis() * times));
  }

  /**
   * A scheduled fault.
   *
   * @param fault the fault's name, such as {@code partition-leader}
   * @param at the start time, relative to the first request
   * @param length the duration
   * @param on node ids, or links written as {@code n1->n2}; if empty, the targets depend on the
   *     seed or the current leader
   */
  public record Step(String fault, Duration at, Duration length, List<String> on) {
    public Step {
      on = List.copyOf(on);
    }
  }
}
