package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.network.Link;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The record of one injected fault. Times are in nanoseconds on the clock of the run's history.
 *
 * @param fault the fault's name in the schedule, such as {@code partition-leader}
 * @param what a human-readable description, such as {@code n2 | n1 n3 n4 n5}
 * @param links the affected links; empty for a node fault
 * @param nodes the affected nodes; empty for a link fault
 * @param sides the groups of nodes that are connected in both directions, largest first; empty if
 *     no link was cut
 * @param injectedNanos when the fault was injected
 * @param bitNanos when the fault was observed to take effect; empty if it never was
 * @param endedNanos when the end of the fault was requested
 * @param healedNanos when the fault was observed to have healed; empty if it never was
 * @param leaderBefore the leader at injection time
 * @param leaderAfter the last leader observed during the fault
 * @param evidence human-readable evidence that the fault took effect
 */
public record Injection(
    String fault,
    String what,
    Set<Link> links,
    Set<String> nodes,
    List<Set<String>> sides,
    long injectedNanos,
    OptionalLong bitNanos,
    long endedNanos,
    OptionalLong healedNanos,
    Optional<String> leaderBefore,
    Optional<String> leaderAfter,
    String evidence) {
  public Injection {
    links = Set.copyOf(links);
    nodes = Set.copyOf(nodes);
    sides = List.copyOf(sides);
  }
}
