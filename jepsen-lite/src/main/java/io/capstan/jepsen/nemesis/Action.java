package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.network.Link;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/** A fault that is ready to inject, with its target nodes or links chosen. Not thread-safe. */
interface Action {
  /** Returns a human-readable description of what the fault affects. */
  String what();

  default Set<Link> links() {
    return Set.of();
  }

  default Set<String> nodes() {
    return Set.of();
  }

  /** Returns the groups of nodes that remain connected, or an empty list if no link is cut. */
  default List<Set<String>> sides() {
    return List.of();
  }

  void inject();

  /** Advances a fault that changes over time. Called repeatedly until the fault ends. */
  default void advance() {}

  /** Returns when the fault took effect on the run's clock (ns), or empty if not in effect now. */
  OptionalLong activeSince();

  void end();

  /** Returns when the fault healed on the run's clock (ns), or empty if it has not healed yet. */
  OptionalLong healedSince();

  /** Returns a human-readable description of the evidence that the fault took effect. */
  String evidence();
}
