package io.capstan.server.replication.quorum;

import io.capstan.server.core.Row;

/**
 * A sink for the hints of writes that a replica could not store. Implemented by {@code HintStore}.
 *
 * <p>Thread safety: safe for concurrent use; never blocks.
 */
public interface HintKeeper {
  /** Stores a row for later delivery to a node. */
  void keep(String node, ReplicaKey key, Row row);
}
