package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.etcd.store.Stores;
import io.capstan.server.frontend.etcd.CallAbort;
import io.capstan.server.node.EtcdProvider.Backend;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.Role;
import io.capstan.v1.ShardStatus;
import io.etcd.jetcd.api.AlarmMember;
import io.etcd.jetcd.api.AlarmRequest;
import io.etcd.jetcd.api.AlarmResponse;
import io.etcd.jetcd.api.AlarmType;
import io.etcd.jetcd.api.DefragmentRequest;
import io.etcd.jetcd.api.DefragmentResponse;
import io.etcd.jetcd.api.HashKVRequest;
import io.etcd.jetcd.api.HashKVResponse;
import io.etcd.jetcd.api.HashRequest;
import io.etcd.jetcd.api.HashResponse;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.MoveLeaderRequest;
import io.etcd.jetcd.api.MoveLeaderResponse;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.SnapshotRequest;
import io.etcd.jetcd.api.SnapshotResponse;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.zip.CRC32C;

/** etcd's Maintenance service for the local node. */
final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
  /** The identity with which the node reads its own revision, for callers who may not read keys. */
  private static final Caller SELF = new Caller("", Caller.Proof.NOT_NEEDED, ByteString.EMPTY, "");

  private final Stores stores;

  MaintenanceService(Stores stores) {
    this.stores = stores;
  }

  /** Answers from the node's status, without creating the keyspace. */
  private <T> void answerFromStatus(
      StreamObserver<T> answer,
      Need need,
      BiFunction<ResponseHeader, GetNodeStatusResponse, T> response) {
    Backend backend = stores.backend();
    Calls.answer(
        answer,
        completedFuture(Caller.current())
            .thenCompose(caller ->
                backend
                    .access()
                    .perform(caller, need, backend.workers(), () -> localRevision(caller)))
            .thenApplyAsync(
                revision ->
                    response.apply(
                        stores.header(revision),
                        backend.node().status(GetNodeStatusRequest.getDefaultInstance())),
                backend.workers()));
  }

  /** Returns the revision, or 0 if it has to be read from another node and the caller may not. */
  private CompletionStage<Long> localRevision(Caller caller) {
    if (!stores.backend().view().get().hasKeyspace(stores.keyspace())) {
      return completedFuture(1L);
    }
    return stores
        .with(stores.hasReplica() ? SELF : caller, store -> store.local().revisions())
        .thenApply(HistoryResult::getRevision)
        .exceptionallyCompose(failure ->
            Calls.is(failure, Failure.PERMISSION_DENIED)
                ? completedFuture(0L)
                : failedFuture(failure));
  }

  private Need administrator(String action) {
    return new Need(Role.ROLE_ADMIN, stores.keyspace(), action);
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> answer) {
    answerFromStatus(answer, Need.KNOWN, this::status);
  }

  private StatusResponse status(ResponseHeader header, GetNodeStatusResponse node) {
    ShardStatus shard =
        node.getShardsList().stream()
            .filter(each -> each.getShard() == stores.shard())
            .findFirst()
            .orElse(ShardStatus.getDefaultInstance());
    long size = Math.max(1, shard.getRowBytes()); // etcdctl divides by the size
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setHeader(header.toBuilder().setRaftTerm(shard.getTerm()))
            .setVersion(EtcdApi.VERSION)
            .setDbSize(size)
            .setDbSizeInUse(size)
            .setLeader(shard.getLeader().isEmpty() ? 0 : Store.memberId(shard.getLeader()))
            .setRaftTerm(shard.getTerm())
            .setRaftIndex(shard.getCommittedIndex())
            .setRaftAppliedIndex(shard.getAppliedIndex());
    if (node.getReady() && shard.getTerm() > 0 && shard.getLeader().isEmpty()) {
      status.addErrors("etcdserver: no leader"); // A node in a cut-off region stays ready.
    }
    return node.getReady() ? status.build() : status.addErrors(node.getNotReadyBecause()).build();
  }

  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> answer) {
    if (request.getAction() != AlarmRequest.AlarmAction.GET) {
      Calls.refuse(answer, "manual alarm changes", "NOSPACE clears when the disk has free space");
      return;
    }
    answerFromStatus(
        answer,
        Need.KNOWN,
        (header, node) -> {
          AlarmResponse.Builder alarms = AlarmResponse.newBuilder().setHeader(header);
          if (node.getWritesRefusedForDisk()) {
            alarms.addAlarms(
                AlarmMember.newBuilder()
                    .setMemberID(header.getMemberId())
                    .setAlarm(AlarmType.NOSPACE));
          }
          return alarms.build();
        });
  }

  /** Does nothing, because RocksDB reclaims space automatically. */
  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> answer) {
    answerFromStatus(
        answer,
        administrator(""),
        (header, node) -> DefragmentResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> answer) {
    answerWithHash(
        answer,
        0,
        hash ->
            HashResponse.newBuilder().setHeader(hash.getHeader()).setHash(hash.getHash()).build());
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> answer) {
    answerWithHash(answer, Store.clamp(request.getRevision()), hash -> hash);
  }

  private <T> void answerWithHash(
      StreamObserver<T> answer, long revision, Function<HashKVResponse, T> response) {
    Caller caller = Caller.current();
    stores.answerWithinBudget(
        answer,
        (store, account) -> {
          stores.backend().access().check(caller, administrator(""));
          return account.assemble(() -> hash(store, account, revision)).thenApply(response);
        });
  }

  /**
   * Hashes the rows at a revision. The hash is the same on all nodes, but differs from the one that
   * etcd would compute.
   */
  private static CompletionStage<HashKVResponse> hash(
      Store store, MemoryAccount account, long revision) {
    account.charge(2L * MemoryAccount.PAGE_BYTES); // the first page and the current one
    Range.Builder all = Range.newBuilder().setKeys(store.keys().all());
    return store
        .local()
        .range(revision > 0 ? all.setRevision(revision).build() : all.build())
        .thenCompose(first ->
            hash(store, account, first.getRange(), new CRC32C())
                .thenApply(hash -> hashed(store, first, hash)));
  }

  private static CompletionStage<Integer> hash(
      Store store, MemoryAccount account, RangeResult page, CRC32C hash) {
    account.checkOpen();
    page.getRowsList().forEach(row -> hash.update(row.toByteArray()));
    return page.hasNext()
        ? store
            .local()
            .range(page.getNext())
            .thenCompose(next -> hash(store, account, next.getRange(), hash))
        : completedFuture((int) hash.getValue());
  }

  private static HashKVResponse hashed(Store store, HistoryResult first, int hash) {
    return HashKVResponse.newBuilder()
        .setHeader(store.header(first.getRevision()))
        .setHash(hash)
        .setCompactRevision(first.getCompacted() == 0 ? -1 : first.getCompacted())
        .build();
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> answer) {
    var answers = (ServerCallStreamObserver<SnapshotResponse>) answer;
    Caller caller = Caller.current();
    Need need = administrator("take an etcd snapshot");
    MemoryAccount account = stores.budget().open(CallAbort.ofCurrentCall());
    var readiness = new SnapshotCall.Readiness(answers, account);
    stores.answer(
        answer,
        store ->
            stores
                .backend()
                .access()
                .perform(
                    caller,
                    need,
                    store.workers(),
                    () -> new SnapshotCall(store, answers, readiness).run(account)));
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> answer) {
    Calls.refuse(
        answer, "MoveLeader", "a node transfers leadership automatically when it is stopped");
  }
}
