package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.admin.AdminRetries;
import io.capstan.client.transport.BackupCalls;
import io.capstan.v1.AdvanceCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.CheckpointFile;
import io.capstan.v1.CutPosition;
import io.capstan.v1.EndCheckpointRequest;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.ReadCheckpointResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A point-in-time checkpoint of the files of one of a node's stores. The node releases it
 * automatically after a minute without reads. Stages fail with a {@link
 * io.capstan.error.CapstanException}. Thread-safe.
 */
public final class NodeCheckpoint {
  /** A node replays the logs of all its shards on one thread. It retains them for twice as long. */
  private static final Duration ADVANCE_DEADLINE = Duration.ofMinutes(5);

  private final BackupCalls calls;
  private final String address;
  private final Duration deadline;
  private final BeginCheckpointResponse begun;

  NodeCheckpoint(
      BackupCalls calls, String address, Duration deadline, BeginCheckpointResponse begun) {
    this.calls = calls;
    this.address = address;
    this.deadline = deadline;
    this.begun = begun;
  }

  public List<CheckpointFile> files() {
    return begun.getFilesList();
  }

  /** Returns the requested shards or slices that this checkpoint contains in full. */
  public List<Integer> shards() {
    return begun.getShardsList();
  }

  /** Reads one response's worth of bytes from {@code offset}, or none at the end of the file. */
  public CompletionStage<ByteString> read(String file, long offset) {
    ReadCheckpointRequest request =
        ReadCheckpointRequest.newBuilder()
            .setCheckpoint(begun.getCheckpoint())
            .setFile(file)
            .setOffset(offset)
            .build();
    return calls.read(address, request, deadline).thenApply(ReadCheckpointResponse::getData);
  }

  /**
   * Releases this {@linkplain Admin#checkpointBeforeCut checkpoint}, and returns one whose shards
   * are at a later {@linkplain Admin#takeCut cut}.
   */
  public CompletionStage<NodeCheckpoint> advance(List<CutPosition> cut) {
    var request = AdvanceCheckpointRequest.newBuilder().setCheckpoint(begun.getCheckpoint());
    cut.stream()
        .filter(position -> shards().contains(position.getShard()))
        .forEach(request::addShards);
    return AdminRetries.asRead(calls.advance(address, request.build(), ADVANCE_DEADLINE))
        .thenApply(advanced -> new NodeCheckpoint(calls, address, deadline, advanced));
  }

  /** Releases the checkpoint on the node. */
  public CompletionStage<Void> end() {
    EndCheckpointRequest request =
        EndCheckpointRequest.newBuilder().setCheckpoint(begun.getCheckpoint()).build();
    return calls.end(address, request, deadline).thenAccept(ended -> {});
  }
}
