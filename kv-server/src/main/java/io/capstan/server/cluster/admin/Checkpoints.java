package io.capstan.server.cluster.admin;

import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.ReadCheckpointResponse;
import java.util.concurrent.CompletionStage;

/** Checkpoints of this node's stores. Every method may block. */
public interface Checkpoints {
  CompletionStage<BeginCheckpointResponse> begin(BeginCheckpointRequest request);

  ReadCheckpointResponse read(ReadCheckpointRequest request);

  /** Releases a checkpoint. Does nothing if it was already released. */
  void end(long checkpoint);
}
