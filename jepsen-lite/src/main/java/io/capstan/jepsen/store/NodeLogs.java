package io.capstan.jepsen.store;

import java.util.Map;
import java.util.Optional;

/** One node's write-ahead logs, whose tails can be corrupted while it is down. Not thread-safe. */
public interface NodeLogs {
  /** Returns each log's length in bytes, keyed by a name that {@link #corrupt} accepts. */
  Map<String, Long> lengths();

  /**
   * Corrupts the logs as a disk error or a crash might. The other replicas can repair the
   * corruption as long as only this node is affected.
   *
   * @param intactBytes the length of the prefix of each log that must stay intact; zero for a log
   *     that is not in the map
   * @return a human-readable description, or empty if there was nothing to corrupt
   */
  Optional<String> corrupt(Map<String, Long> intactBytes);
}
