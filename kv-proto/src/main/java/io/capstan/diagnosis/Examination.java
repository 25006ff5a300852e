package io.capstan.diagnosis;

import io.capstan.diagnosis.Problem.Severity;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.ResourceSample;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The observations of one diagnosis, by node, and its findings so far. Not thread-safe. */
final class Examination {
  /** The number of samples that must agree before a value counts. */
  static final int SUSTAINED = 3;

  /** The uptime in which a node still connects to its peers. */
  private static final long CONNECTING_MILLIS = 15_000;

  /** The uptime in which the JIT compiler inflates the CPU usage and the round trips. */
  private static final long WARM_UP_MILLIS = 30_000;

  final Observations observed;
  final GetClusterResponse cluster;

  /** The statuses of the members that respond, by id. */
  final Map<String, GetNodeStatusResponse> statuses = new TreeMap<>(Words.NATURAL);

  final List<Problem> problems = new ArrayList<>();
  final List<String> notChecked = new ArrayList<>();

  Examination(Observations observed) {
    this.observed = observed;
    this.cluster = observed.cluster();
    for (Node member : cluster.getNodesList()) {
      // A process with another disk is not the member, even at the member's address.
      observed.statuses().stream()
          .filter(status -> status.getNodeId().equals(member.getId()))
          .filter(status -> status.getIncarnation().equals(member.getIncarnation()))
          .forEach(status -> statuses.put(member.getId(), status));
    }
  }

  boolean responds(String node) {
    return statuses.containsKey(node);
  }

  /** Returns a node's status, which is empty if the node does not respond. */
  GetNodeStatusResponse status(String node) {
    return statuses.getOrDefault(node, GetNodeStatusResponse.getDefaultInstance());
  }

  List<String> nodesWhere(Predicate<GetNodeStatusResponse> condition) {
    return statuses.keySet().stream().filter(node -> condition.test(status(node))).toList();
  }

  /** Returns true if a node responds, and has had time to connect to its peers. */
  boolean isWarm(String node) {
    return status(node).getUptimeMillis() >= CONNECTING_MILLIS;
  }

  /** Returns a node's samples of the last minute, without those of its start, oldest first. */
  static List<ResourceSample> recentSamples(GetNodeStatusResponse status) {
    long since = Math.max(WARM_UP_MILLIS, status.getUptimeMillis() - 60_000);
    return status.getResourcesList().stream()
        .filter(sample -> sample.getUptimeMillis() >= since)
        .toList();
  }

  /** Returns false for releases 1 to 4, which report no samples, events or slow requests. */
  static boolean hasDiagnostics(GetNodeStatusResponse status) {
    return status.getEpoch() > 0;
  }

  static String nodes(Collection<String> ids) {
    return (ids.size() == 1 ? "node " : "nodes ") + Words.list(ids);
  }

  void add(Severity severity, String check, String text, String remedy) {
    problems.add(new Problem(severity, check, Words.capitalize(text), remedy));
  }
}
