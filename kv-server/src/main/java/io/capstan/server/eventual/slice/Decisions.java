package io.capstan.server.eventual.slice;

import io.capstan.log.v1.MetadataCommand;
import java.util.concurrent.CompletionStage;

/**
 * A node's access to cluster-wide decisions about EVENTUAL keyspaces: tombstone GC and slice
 * placement. Thread-safe.
 */
public interface Decisions {
  /** Returns true if this node is responsible for initiating cluster-wide decisions. */
  boolean isInitiator();

  /** Proposes a command to the cluster. This node knows the result when the stage completes. */
  CompletionStage<?> propose(MetadataCommand command);
}
