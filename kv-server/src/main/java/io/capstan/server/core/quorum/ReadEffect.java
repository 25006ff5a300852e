package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An action that the coordinator must take for a quorum read. */
public sealed interface ReadEffect {
  /** Requests the row from a replica. */
  record Ask(String node) implements ReadEffect {}

  /**
   * Responds with the merged row.
   *
   * @param row the row, or null if no responding replica has one
   * @param answered the replicas whose responses were merged
   * @param settled whether a majority of all replicas has the row
   */
  record Answer(@Nullable Row row, Set<String> answered, boolean settled) implements ReadEffect {}

  /** Sends a read repair to a stale replica. */
  record Repair(String node, Row row) implements ReadEffect {}

  /**
   * Fails the read.
   *
   * @param unresponsive the replicas that were queried and did not respond
   * @param floorMissed true if a quorum responded, but the session has seen a newer row
   */
  record Refused(Set<String> unresponsive, boolean floorMissed) implements ReadEffect {}
}
