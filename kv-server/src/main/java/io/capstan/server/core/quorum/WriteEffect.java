package io.capstan.server.core.quorum;

import java.util.Set;

/** An action that the coordinator must take for a quorum write. */
public sealed interface WriteEffect {
  /** Sends the row to a replica. */
  record Send(String node) implements WriteEffect {}

  /** Stores the row for hinted handoff to a replica. */
  record Hint(String node) implements WriteEffect {}

  /**
   * Reports success.
   *
   * @param superseded whether a replica already had a later write
   * @param existed whether a replica had a value for the key
   */
  record Done(Set<String> stored, boolean superseded, boolean existed) implements WriteEffect {}

  /** Reports a definite failure: too few replicas are reachable, and nothing was sent. */
  record Refused(Set<String> reachable) implements WriteEffect {}

  /** Reports an unknown outcome: fewer than W replicas acknowledged the write. */
  record Unknown(Set<String> stored) implements WriteEffect {}
}
