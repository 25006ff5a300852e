package io.capstan.jepsen.checker.run;

import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The availability and latency of a group of requests.
 *
 * @param ok the number of acknowledged requests
 * @param fail the number of requests that definitely failed
 * @param info the number of indeterminate requests
 * @param latencies the sorted latencies of the acknowledged requests
 */
public record ServiceStats(int ok, int fail, int info, List<Duration> latencies) {
  public ServiceStats {
    latencies = List.copyOf(latencies);
    if (latencies.size() != ok) {
      throw new IllegalArgumentException(ok + " acknowledged, " + latencies.size() + " latencies");
    }
  }

  /**
   * Computes statistics per group, such as per consistency level and side of a partition.
   *
   * @param group returns an operation's group name, or an empty string to exclude the operation
   * @return the statistics by group name, in alphabetical order
   */
  public static Map<String, ServiceStats> byGroup(
      List<Operation> operations, Function<Operation, String> group) {
    Map<String, List<Operation>> groups = new TreeMap<>();
    for (Operation operation : operations) {
      String name = group.apply(operation);
      if (!name.isEmpty()) {
        groups.computeIfAbsent(name, added -> new ArrayList<>()).add(operation);
      }
    }
    Map<String, ServiceStats> services = new TreeMap<>();
    groups.forEach((name, members) -> services.put(name, of(members)));
    return services;
  }

  public static ServiceStats of(List<Operation> operations) {
    List<Duration> latencies =
        operations.stream()
            .filter(Operation::acknowledged)
            .map(Operation::latency)
            .sorted()
            .toList();
    int info = (int) operations.stream().filter(Operation::unknown).count();
    int ok = latencies.size();
    return new ServiceStats(ok, operations.size() - ok - info, info, latencies);
  }

  /** Returns the number of requests, whatever their outcome. */
  public int requests() {
    return ok + fail + info;
  }

  /** Returns the fraction of requests that were acknowledged, or NaN if there were no requests. */
  public double availability() {
    return (double) ok / requests();
  }

  /** Returns a latency quantile (0 to 1) of the acknowledged requests, or zero if none. */
  public Duration latency(double part) {
    int rank = (int) Math.ceil(part * ok) - 1;
    return ok == 0 ? Duration.ZERO : latencies.get(Math.max(0, rank));
  }
}
