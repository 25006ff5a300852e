package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.client.CapstanClient;
import io.capstan.server.EtcdProvider.Settings;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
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
import java.util.zip.CRC32C;

/** etcd's Maintenance service for the local node. */
final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
  /** The etcd version that this API emulates. Clients use it to decide which requests to send. */
  private static final String VERSION = "3.5.0";

  private final Stores stores;
  private final CapstanClient client;
  private final Settings settings;

  MaintenanceService(Stores stores, CapstanClient client, Settings settings) {
    this.stores = stores;
    this.client = client;
    this.settings = settings;
  }

  private CompletionStage<GetNodeStatusResponse> node() {
    return client.admin().nodeStatus(settings.nodeId());
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> answer) {
    stores.answer(
        answer,
        store ->
            store.localHeader().thenCombine(node(), (header, node) -> status(store, header, node)));
  }

  private static StatusResponse status(
      Store store, ResponseHeader header, GetNodeStatusResponse node) {
    ShardStatus shard =
        node.getShardsList().stream()
            .filter(each -> each.getShard() == store.history().shard())
            .findFirst()
            .orElse(ShardStatus.getDefaultInstance());
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setHeader(header.toBuilder().setRaftTerm(shard.getTerm()))
            .setVersion(VERSION)
            .setDbSize(shard.getRowBytes())
            .setDbSizeInUse(shard.getRowBytes())
            .setLeader(shard.getLeader().isEmpty() ? 0 : Store.memberId(shard.getLeader()))
            .setRaftTerm(shard.getTerm())
            .setRaftIndex(shard.getCommittedIndex())
            .setRaftAppliedIndex(shard.getAppliedIndex());
    return node.getReady() ? status.build() : status.addErrors(node.getNotReadyBecause()).build();
  }

  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> answer) {
    if (request.getAction() != AlarmRequest.AlarmAction.GET) {
      Calls.refuse(answer, "manual alarm changes", "NOSPACE clears when the disk has free space");
      return;
    }
    stores.answer(
        answer,
        store ->
            store
                .localHeader()
                .thenCombine(
                    node(),
                    (header, node) -> {
                      AlarmResponse.Builder alarms = AlarmResponse.newBuilder().setHeader(header);
                      if (node.getWritesRefusedForDisk()) {
                        alarms.addAlarms(
                            AlarmMember.newBuilder()
                                .setMemberID(store.memberId())
                                .setAlarm(AlarmType.NOSPACE));
                      }
                      return alarms.build();
                    }));
  }

  /** Does nothing, because RocksDB reclaims space automatically. */
  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> answer) {
    stores.answer(
        answer,
        store ->
            store
                .localHeader()
                .thenApply(header -> DefragmentResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> answer) {
    stores.answer(
        answer,
        store ->
            hash(store, 0)
                .thenApply(
                    hash ->
                        HashResponse.newBuilder()
                            .setHeader(hash.getHeader())
                            .setHash(hash.getHash())
                            .build()));
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> answer) {
    stores.answer(answer, store -> hash(store, Store.clamp(request.getRevision())));
  }

  /**
   * Hashes the rows at a revision. The hash is the same on all nodes, but differs from the one that
   * etcd would compute.
   */
  private static CompletionStage<HashKVResponse> hash(Store store, long revision) {
    Range.Builder all = Range.newBuilder().setKeys(store.keys().all());
    return store
        .local()
        .range(revision > 0 ? all.setRevision(revision).build() : all.build())
        .thenCompose(
            first ->
                hash(store, first.getRange(), new CRC32C())
                    .thenApply(hash -> hashed(store, first, hash)));
  }

  private static CompletionStage<Integer> hash(Store store, RangeResult page, CRC32C hash) {
    page.getRowsList().forEach(row -> hash.update(row.toByteArray()));
    return page.hasNext()
        ? store
            .local()
            .range(page.getNext())
            .thenCompose(next -> hash(store, next.getRange(), hash))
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
    var readiness = new SnapshotCall.Readiness(answers);
    stores.answer(answer, store -> new SnapshotCall(store, answers, readiness).run());
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> answer) {
    Calls.refuse(
        answer, "MoveLeader", "a node transfers leadership automatically when it is stopped");
  }
}
