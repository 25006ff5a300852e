package io.capstan.jepsen.checker.liveness;

import java.time.Duration;
import java.util.Set;

/**
 * A period of a run in which no fault begins or ends. Times are on the history's clock.
 *
 * @param name a phrase for messages, such as {@code during kill (n2)}
 * @param nodes the nodes whose clients can reach a healthy majority; empty if there is none
 * @param bound the longest time for which those clients may go unserved
 */
public record Phase(
    String name, long fromNanos, long untilNanos, Set<String> nodes, Duration bound) {
  public Phase {
    nodes = Set.copyOf(nodes);
  }
}
