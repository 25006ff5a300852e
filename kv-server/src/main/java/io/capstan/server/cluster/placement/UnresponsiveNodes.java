package io.capstan.server.cluster.placement;

import io.capstan.runtime.Ticker;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A failure detector that considers a member lost once it has been unresponsive for a given time.
 * Thread-safe.
 */
final class UnresponsiveNodes {
  /** The timeout used during moves, which have already been requested. */
  static final Duration LOST_AFTER = Duration.ofSeconds(30);

  private final Duration lostAfter;
  private final Ticker ticker;
  private final Map<String, Long> since = new ConcurrentHashMap<>();

  UnresponsiveNodes(Duration lostAfter, Ticker ticker) {
    this.lostAfter = lostAfter;
    this.ticker = ticker;
  }

  /** Records which members responded to the latest probe, and forgets those not probed. */
  void note(Collection<Node> members, Set<String> responsive) {
    since.keySet().retainAll(members.stream().map(Node::getId).collect(Collectors.toSet()));
    for (Node member : members) {
      if (responsive.contains(member.getId())) {
        since.remove(member.getId());
      } else {
        since.putIfAbsent(member.getId(), ticker.nanos());
      }
    }
  }

  boolean isLost(String node) {
    Long sinceNanos = since.get(node);
    return sinceNanos != null && ticker.nanos() - sinceNanos >= lostAfter.toNanos();
  }
}
