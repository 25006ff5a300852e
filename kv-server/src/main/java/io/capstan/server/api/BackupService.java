package io.capstan.server.api;

import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.server.security.UserAccounts;
import io.capstan.v1.BackupGrpc;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.EndCheckpointRequest;
import io.capstan.v1.EndCheckpointResponse;
import io.capstan.v1.ExportUsersRequest;
import io.capstan.v1.ExportUsersResponse;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.ReadCheckpointResponse;
import io.capstan.v1.Role;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The gRPC service that exports rows for backups. Thread-safe; calls run on {@code blocking}. */
public final class BackupService extends BackupGrpc.BackupImplBase {
  /** Checkpoints of this node's stores. Every method may block. */
  public interface Checkpoints {
    BeginCheckpointResponse begin(BeginCheckpointRequest request);

    ReadCheckpointResponse read(ReadCheckpointRequest request);

    /** Releases a checkpoint. Does nothing if it was already released. */
    void end(long checkpoint);
  }

  private static final Need UNAUDITED_BACKUP = Need.of(Role.ROLE_BACKUP, "");

  private final Checkpoints checkpoints;
  private final UserAccounts users;
  private final Access access;
  private final Executor blocking;

  public BackupService(
      Checkpoints checkpoints, UserAccounts users, Access access, Executor blocking) {
    this.checkpoints = checkpoints;
    this.users = users;
    this.access = access;
    this.blocking = blocking;
  }

  @Override
  public void beginCheckpoint(
      BeginCheckpointRequest request, StreamObserver<BeginCheckpointResponse> answer) {
    run(
        new Need(Role.ROLE_BACKUP, "", "back up", "store=" + request.getStore()),
        () -> checkpoints.begin(request),
        answer);
  }

  @Override
  public void readCheckpoint(
      ReadCheckpointRequest request, StreamObserver<ReadCheckpointResponse> answer) {
    run(UNAUDITED_BACKUP, () -> checkpoints.read(request), answer);
  }

  @Override
  public void endCheckpoint(
      EndCheckpointRequest request, StreamObserver<EndCheckpointResponse> answer) {
    run(
        UNAUDITED_BACKUP,
        () -> {
          checkpoints.end(request.getCheckpoint());
          return EndCheckpointResponse.getDefaultInstance();
        },
        answer);
  }

  @Override
  public void exportUsers(ExportUsersRequest request, StreamObserver<ExportUsersResponse> answer) {
    Caller caller = Caller.current();
    Need need = new Need(Role.ROLE_BACKUP, "", "back up users");
    blocking.execute(
        () -> Responses.send(() -> access.perform(caller, need, users::export), answer));
  }

  private <R> void run(Need need, Supplier<R> work, StreamObserver<R> answer) {
    Caller caller = Caller.current();
    Supplier<CompletionStage<R>> done =
        () -> access.perform(caller, need, () -> CompletableFuture.completedFuture(work.get()));
    blocking.execute(() -> Responses.send(done, answer));
  }
}
