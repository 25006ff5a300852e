package io.capstan.client.shell.interactive;

import io.capstan.protocol.RegionalQuorums;
import io.capstan.v1.Quorum;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The {@code explain} output for a quorum that counts by region.
 *
 * @param region the caller's region, or an empty string
 */
record RegionalExplanation(Explanation to, Quorum quorum, String region, List<String> replicas) {
  /** Explains a refusal, and returns false if there is none. */
  boolean explainRefusal() {
    if (!to.view().hasRegionalQuorums()) {
      to.line(
          "refused", "%s", RegionalQuorums.unsupportedBy(to.view().toProto()).error().getMessage());
    } else if (quorum == Quorum.QUORUM_EACH_MAJORITY || isReady()) {
      return false;
    } else if (region.isEmpty()) {
      to.line("refused", "local-majority needs --region");
    } else {
      to.line("refused", "region %s has no complete set of replicas", region);
    }
    return true;
  }

  private boolean isReady() {
    return to.view().toProto().getRegionsList().stream()
        .anyMatch(
            each -> each.getName().equals(region) && each.getReplicas() > 0 && !each.getFilling());
  }

  int size() {
    return counted().values().stream().mapToInt(count -> count / 2 + 1).sum();
  }

  /** Returns a text such as {@code 2 of 3 replicas in eu and 2 of 3 replicas in us}. */
  String text() {
    return counted().entrySet().stream()
        .map(each ->
            (each.getValue() / 2 + 1) + " of " + each.getValue() + " replicas in " + each.getKey())
        .collect(Collectors.joining(" and "));
  }

  private Map<String, Integer> counted() {
    return replicas.stream()
        .map(to.view()::regionOf)
        .filter(name -> quorum == Quorum.QUORUM_EACH_MAJORITY || name.equals(region))
        .collect(Collectors.toMap(name -> name, name -> 1, Integer::sum, TreeMap::new));
  }
}
