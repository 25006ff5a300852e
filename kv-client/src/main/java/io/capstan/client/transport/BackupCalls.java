package io.capstan.client.transport;

import io.capstan.v1.BackupGrpc;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.EndCheckpointRequest;
import io.capstan.v1.EndCheckpointResponse;
import io.capstan.v1.ExportUsersRequest;
import io.capstan.v1.ExportUsersResponse;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.ReadCheckpointResponse;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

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
    return unary(address, limit, (stub, observer) -> stub.beginCheckpoint(request, observer));
  }

  public CompletableFuture<ReadCheckpointResponse> read(
      String address, ReadCheckpointRequest request, Duration limit) {
    return unary(address, limit, (stub, observer) -> stub.readCheckpoint(request, observer));
  }

  public CompletableFuture<EndCheckpointResponse> end(
      String address, EndCheckpointRequest request, Duration limit) {
    return unary(address, limit, (stub, observer) -> stub.endCheckpoint(request, observer));
  }

  public CompletableFuture<ExportUsersResponse> exportUsers(String address, Duration limit) {
    return unary(
        address,
        limit,
        (stub, observer) -> stub.exportUsers(ExportUsersRequest.getDefaultInstance(), observer));
  }

  private <T> CompletableFuture<T> unary(
      String address, Duration limit, BiConsumer<BackupGrpc.BackupStub, StreamObserver<T>> call) {
    UnaryAnswer<T> answer = new UnaryAnswer<>();
    call.accept(
        BackupGrpc.newStub(nodes.channel(address))
            .withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS),
        answer);
    return answer.future;
  }
}
