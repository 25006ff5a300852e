package io.capstan.server.eventual.slice;

import io.capstan.v1.Node;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** A query for the metadata epochs that other nodes are using. Thread-safe. */
public interface KnownEpochs {
  /** Returns the epoch of each member that responds in time, by node ID. The stage never fails. */
  CompletionStage<Map<String, Long>> of(Collection<Node> members);
}
