package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;

/** A sink for writes that a replica missed (hinted handoff). Thread-safe; never blocks. */
public interface HintKeeper {
  /** Stores a row for later delivery to a node. */
  void keep(String node, ReplicaKey key, Row row);
}
