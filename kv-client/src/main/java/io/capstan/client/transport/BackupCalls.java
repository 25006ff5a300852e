package io.capstan.client.transport;

import static io.capstan.client.transport.UnaryAnswer.call;

import io.capstan.v1.AdvanceCheckpointRequest;
import io.capstan.v1.BackupGrpc;
import io.capstan.v1.BackupGrpc.BackupStub;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.EndCheckpointRequest;
import io.capstan.v1.EndCheckpointResponse;
import io.capstan.v1.ExportUsersRequest;
import io.capstan.v1.ExportUsersResponse;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.LoadResponse;
import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.PauseTransactionsResponse;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.ReadCheckpointResponse;
import io.capstan.v1.TakeCutRequest;
import io.capstan.v1.TakeCutResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Calls to the Backup gRPC service of individual nodes. Futures fail with a {@link
 * io.capstan.error.CapstanException}. Thread-safe.
 */
public final class BackupCalls {
  private final Nodes nodes;

  public BackupCalls(Nodes nodes) {
    this.nodes = nodes;
  }

  public CompletableFuture<BeginCheckpointResponse> begin(
      String address, BeginCheckpointRequest request, Duration limit) {
    return call(stub(address, limit), BackupStub::beginCheckpoint, request);
  }

  public CompletableFuture<TakeCutResponse> takeCut(String address, Duration limit) {
    return call(stub(address, limit), BackupStub::takeCut, TakeCutRequest.getDefaultInstance());
  }

  public CompletableFuture<BeginCheckpointResponse> advance(
      String address, AdvanceCheckpointRequest request, Duration limit) {
    return call(stub(address, limit), BackupStub::advanceCheckpoint, request);
  }

  public CompletableFuture<ReadCheckpointResponse> read(
      String address, ReadCheckpointRequest request, Duration limit) {
    return call(stub(address, limit), BackupStub::readCheckpoint, request);
  }

  public CompletableFuture<EndCheckpointResponse> end(
      String address, EndCheckpointRequest request, Duration limit) {
    return call(stub(address, limit), BackupStub::endCheckpoint, request);
  }

  public CompletableFuture<PauseTransactionsResponse> pause(
      String address, PauseTransactionsRequest request, Duration limit) {
    return call(stub(address, limit), BackupStub::pauseTransactions, request);
  }

  public CompletableFuture<ExportUsersResponse> exportUsers(String address, Duration limit) {
    return call(
        stub(address, limit), BackupStub::exportUsers, ExportUsersRequest.getDefaultInstance());
  }

  public CompletableFuture<LoadResponse> load(String address, LoadRequest request, Duration limit) {
    return call(stub(address, limit), BackupStub::load, request);
  }

  private BackupStub stub(String address, Duration limit) {
    return BackupGrpc.newStub(nodes.channel(address))
        .withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS);
  }
}
