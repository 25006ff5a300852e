package io.capstan.server.coordinator.strong;

import io.capstan.log.v1.LogFloor;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Outcome;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The executor of multi-gets, scans, queries and read-only transactions on a snapshot of their
 * shards. Thread-safe.
 */
public interface SnapshotRunner {
  /** A read's outcome, and the log indexes that its session has observed. */
  record Result(Outcome outcome, List<LogFloor> floors) {}

  /**
   * Executes a validated request on the leader of its first key's shard. A plain scan or query
   * covers only the slices of {@code first}.
   */
  CompletionStage<Result> read(ClusterState state, Part first, OperationRequest request);

  /** Releases the snapshot, if any, that a request has taken but whose handle it cannot return. */
  void discard(OperationRequest request, Result result);
}
