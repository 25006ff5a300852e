package io.capstan.server.eventual.antientropy;

import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The order in which a rebuild or a move merges a slice with its sources. */
public record NearestFirst(Function<String, Optional<Replica>> replicas, PeerTimeout timeout) {
  private static final int DISTANT_AT_ONCE = 6;

  /**
   * Merges with each node, and returns those that succeeded. The first success brings nearly all
   * rows, so the distant nodes after it can be merged concurrently without sending them again.
   */
  public List<String> merge(List<String> nodes, PeerTimeout.Attempt<String> merge)
      throws InterruptedException {
    Map<String, Long> distances = new LinkedHashMap<>();
    nodes.forEach(
        node -> distances.put(node, replicas.apply(node).map(Replica::distanceNanos).orElse(0L)));
    List<String> merged = new ArrayList<>();
    List<String> later = new ArrayList<>();
    for (var node : distances.entrySet().stream().sorted(Map.Entry.comparingByValue()).toList()) {
      if (node.getValue() > 0 && !merged.isEmpty()) {
        later.add(node.getKey());
      } else if (merge.on(node.getKey())) {
        merged.add(node.getKey());
      }
    }
    merged.addAll(timeout.inParallel(later, DISTANT_AT_ONCE, merge));
    return merged;
  }
}
