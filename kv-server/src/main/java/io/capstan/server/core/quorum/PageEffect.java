package io.capstan.server.core.quorum;

import java.util.Set;

/** An action that the coordinator must take for a scan page. */
public sealed interface PageEffect {
  /** Requests a page from a node. */
  record Ask(String node) implements PageEffect {}

  /** Responds with the merged pages of these nodes. */
  record Answer(Set<String> nodes) implements PageEffect {}

  /** Fails the request because the {@code silent} replicas of {@code need} did not respond. */
  record Refused(QuorumRule need, Set<String> unresponsive) implements PageEffect {}
}
