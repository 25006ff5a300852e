package io.capstan.server.frontend.grpc;

import io.capstan.server.cluster.admin.Checkpoints;
import io.capstan.server.cluster.admin.Pauses;
import io.capstan.server.cluster.admin.SnapshotPoints;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.server.security.UserAccounts;
import io.capstan.v1.AdvanceCheckpointRequest;
import io.capstan.v1.BackupGrpc;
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
import io.capstan.v1.Role;
import io.capstan.v1.TakeCutRequest;
import io.capstan.v1.TakeCutResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The gRPC service that exports rows for backups, and receives those of restores. Thread-safe;
 * calls run on {@code blocking}.
 */
public final class BackupService extends BackupGrpc.BackupImplBase {
  private static final Need UNAUDITED_BACKUP = Need.of(Role.ROLE_BACKUP, "");

  private final Checkpoints checkpoints;
  private final SnapshotPoints points;
  private final Pauses pauses;
  private final Function<LoadRequest, CompletionStage<LoadResponse>> loads;
  private final UserAccounts users;
  private final Access access;
  private final Executor blocking;

  public BackupService(
      Checkpoints checkpoints,
      SnapshotPoints points,
      Pauses pauses,
      Function<LoadRequest, CompletionStage<LoadResponse>> loads,
      UserAccounts users,
      Access access,
      Executor blocking) {
    this.checkpoints = checkpoints;
    this.points = points;
    this.pauses = pauses;
    this.loads = loads;
    this.users = users;
    this.access = access;
    this.blocking = blocking;
  }

  @Override
  public void beginCheckpoint(
      BeginCheckpointRequest request, StreamObserver<BeginCheckpointResponse> answer) {
    runAsync(
        new Need(Role.ROLE_BACKUP, "", "back up", "store=" + request.getStore()),
        () ->
            request.getAdvances()
                ? CompletableFuture.completedFuture(points.begin(request))
                : checkpoints.begin(request),
        answer);
  }

  @Override
  public void takeCut(TakeCutRequest request, StreamObserver<TakeCutResponse> answer) {
    runAsync(UNAUDITED_BACKUP, points::take, answer);
  }

  @Override
  public void advanceCheckpoint(
      AdvanceCheckpointRequest request, StreamObserver<BeginCheckpointResponse> answer) {
    run(UNAUDITED_BACKUP, () -> points.advance(request), answer);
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
  public void pauseTransactions(
      PauseTransactionsRequest request, StreamObserver<PauseTransactionsResponse> answer) {
    Need need =
        request.getMillis() == 0
            ? UNAUDITED_BACKUP
            : new Need(
                Role.ROLE_BACKUP,
                "",
                "pause transactions",
                "millis=" + Integer.toUnsignedString(request.getMillis()));
    runAsync(need, () -> pauses.apply(request), answer);
  }

  @Override
  public void exportUsers(ExportUsersRequest request, StreamObserver<ExportUsersResponse> answer) {
    runAsync(new Need(Role.ROLE_BACKUP, "", "back up users"), users::export, answer);
  }

  /**
   * Needs the cluster's administrator, because native code parses the files and all keyspaces share
   * the store.
   */
  @Override
  public void load(LoadRequest request, StreamObserver<LoadResponse> answer) {
    Need need =
        request.hasBegin() || request.hasFinish()
            ? Need.admin(request.hasBegin() ? "begin restore" : "finish restore")
                .withDetails(
                    "keyspace_incarnation="
                        + Integer.toUnsignedString(request.getFile().getKeyspaceIncarnation()))
            : Need.of(Role.ROLE_ADMIN, "");
    runAsync(need, () -> loads.apply(request), answer);
  }

  private <R> void run(Need need, Supplier<R> work, StreamObserver<R> answer) {
    runAsync(need, () -> CompletableFuture.completedFuture(work.get()), answer);
  }

  private <R> void runAsync(
      Need need, Supplier<CompletionStage<R>> work, StreamObserver<R> answer) {
    Caller caller = Caller.current();
    blocking.execute(
        () -> Responses.send(() -> access.perform(caller, need, blocking, work), answer));
  }
}
