package io.capstan.server.cluster.admin;

import io.capstan.v1.AdvanceCheckpointRequest;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.TakeCutResponse;
import java.util.concurrent.CompletionStage;

/** Snapshot points of all STRONG shards, and the checkpoints that are advanced to them. */
public interface SnapshotPoints {
  /** Creates a checkpoint that can be advanced. Blocks. */
  BeginCheckpointResponse begin(BeginCheckpointRequest request);

  CompletionStage<TakeCutResponse> take();

  /** Replaces a checkpoint with one at a later snapshot point. Blocks. */
  BeginCheckpointResponse advance(AdvanceCheckpointRequest request);
}
