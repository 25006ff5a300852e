package io.capstan.server.frontend.grpc;

import com.google.protobuf.TextFormat;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.cluster.admin.LocalAdministration;
import io.capstan.server.cluster.admin.LocalNode;
import io.capstan.server.cluster.resharding.EarlierClientDetector;
import io.capstan.server.cluster.resharding.ShardChanges;
import io.capstan.server.config.Settings;
import io.capstan.server.coordinator.snapshot.ReadViewTable;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.IndexSurvey;
import io.capstan.server.metadata.KeyspaceRollout;
import io.capstan.server.metadata.MemberChanges;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.ConversionVisibility;
import io.capstan.server.security.Need;
import io.capstan.server.security.SlowRequestVisibility;
import io.capstan.server.security.UserAccounts;
import io.capstan.v1.AdjustedShards;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.AllowRejoinRequest;
import io.capstan.v1.AllowRejoinResponse;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.AlterKeyspaceResponse;
import io.capstan.v1.CancelConversionRequest;
import io.capstan.v1.CancelConversionResponse;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.CompactRequest;
import io.capstan.v1.Compaction;
import io.capstan.v1.ConvertKeyspaceRequest;
import io.capstan.v1.ConvertKeyspaceResponse;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.CreateIndexResponse;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceResponse;
import io.capstan.v1.DigestRequest;
import io.capstan.v1.DigestResponse;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.DropIndexResponse;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.DropKeyspaceResponse;
import io.capstan.v1.FinishUpgradeRequest;
import io.capstan.v1.FinishUpgradeResponse;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.GetTimeRequest;
import io.capstan.v1.GetTimeResponse;
import io.capstan.v1.HeldSnapshots;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.ListIndexesRequest;
import io.capstan.v1.ListIndexesResponse;
import io.capstan.v1.ListSnapshotsRequest;
import io.capstan.v1.ListUsersRequest;
import io.capstan.v1.ListUsersResponse;
import io.capstan.v1.MarkRequest;
import io.capstan.v1.MarkResponse;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import io.capstan.v1.RaiseVersionsRequest;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.RebuildShardRequest;
import io.capstan.v1.RebuildShardResponse;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.RecoveryReport;
import io.capstan.v1.ReleaseSnapshotRequest;
import io.capstan.v1.RemoveNodeRequest;
import io.capstan.v1.RemoveNodeResponse;
import io.capstan.v1.RemoveUserRequest;
import io.capstan.v1.RemoveUserResponse;
import io.capstan.v1.RenameKeyspaceRequest;
import io.capstan.v1.RenameKeyspaceResponse;
import io.capstan.v1.ReplaceKeyspaceRequest;
import io.capstan.v1.ReplaceKeyspaceResponse;
import io.capstan.v1.ReplaceKeyspacesRequest;
import io.capstan.v1.ReplaceKeyspacesResponse;
import io.capstan.v1.ResetShardTimeRequest;
import io.capstan.v1.Role;
import io.capstan.v1.RotateTokenRequest;
import io.capstan.v1.SetLeaderRegionsRequest;
import io.capstan.v1.SetLeaderRegionsResponse;
import io.capstan.v1.SetReplicationRequest;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import io.capstan.v1.WatchDropsRequest;
import io.capstan.v1.WatchDropsResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The gRPC service for cluster status and administration. It states the role that each call needs,
 * unless the call's handler does, and delegates the work. Thread-safe; calls run on workers.
 */
public final class AdminService extends AdminGrpc.AdminImplBase {
  private final ClusterDiscovery discovery;
  private final DigestStreams digests;
  private final Supplier<ClusterState> cluster;
  private final KeyspaceChanges keyspaces;
  private final ConversionChanges conversions;
  private final ShardAdjustments adjustments;
  private final EventualJournals journals;
  private final MemberChanges members;
  private final ShardChanges shardChanges;
  private final Function<RecoverShardsRequest, CompletionStage<RecoveryReport>> recovery;
  private final LocalNode local;
  private final LocalAdministration admin;
  private final Access access;
  private final UserAccounts users;
  private final ReadViewTable readViews;
  private final Executor workers;

  public AdminService(
      String self,
      Supplier<ClusterState> cluster,
      MetadataGroup metadata,
      KeyspaceRollout rollout,
      IndexSurvey indexes,
      MemberChanges members,
      ShardChanges shardChanges,
      EarlierClientDetector earlierClients,
      Function<RecoverShardsRequest, CompletionStage<RecoveryReport>> recovery,
      LocalNode local,
      LocalAdministration admin,
      Access access,
      UserAccounts users,
      DropWaits drops,
      ReadViewTable readViews,
      Executor workers) {
    this.discovery = new ClusterDiscovery(self, cluster, metadata, local, earlierClients);
    this.digests = new DigestStreams(admin, access, workers);
    this.cluster = cluster;
    this.keyspaces =
        new KeyspaceChanges(cluster, metadata, rollout, indexes, access, users, drops, workers);
    this.conversions =
        new ConversionChanges(cluster, metadata, access, () -> admin.clockMillis(), workers);
    this.adjustments = new ShardAdjustments(metadata, admin);
    this.journals = new EventualJournals(cluster, admin);
    this.members = members;
    this.shardChanges = shardChanges;
    this.recovery = recovery;
    this.local = local;
    this.admin = admin;
    this.access = access;
    this.users = users;
    this.readViews = readViews;
    this.workers = workers;
  }

  @Override
  public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> answer) {
    Caller caller = Caller.current();
    Predicate<String> mayRead = name -> access.permits(caller, Need.of(Role.ROLE_READ, name));
    onWorker(Need.KNOWN, () -> discovery.answer(request, mayRead), answer);
  }

  @Override
  public void getTime(GetTimeRequest request, StreamObserver<GetTimeResponse> answer) {
    onWorker(
        Need.KNOWN,
        () ->
            CompletableFuture.completedFuture(
                GetTimeResponse.newBuilder().setMillis(admin.clockMillis()).build()),
        answer);
  }

  @Override
  public void getNodeStatus(
      GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> answer) {
    Caller caller = Caller.current();
    onWorker(
        unlessNode(
            request.getHotKeys()
                ? Need.admin("list hot keys")
                : request.getSettings() || request.hasIndexesOf()
                    ? Need.of(Role.ROLE_ADMIN, "")
                    : Need.KNOWN),
        () ->
            request.getAwaitReady()
                ? local.awaitReady().thenComposeAsync(done -> status(request, caller), workers)
                : status(request, caller),
        answer);
  }

  private CompletionStage<GetNodeStatusResponse> status(
      GetNodeStatusRequest request, Caller caller) {
    CompletionStage<GetNodeStatusResponse> status =
        request.getProbe()
            ? local.probe(request, workers)
            : CompletableFuture.completedFuture(local.status(request));
    return status
        .thenCompose(known -> local.withSizes(request, known))
        .thenApply(all -> SlowRequestVisibility.forCaller(all, caller, access))
        .thenApply(all -> ConversionVisibility.forCaller(all, caller, access));
  }

  @Override
  public void createKeyspace(
      CreateKeyspaceRequest request, StreamObserver<CreateKeyspaceResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .create(Caller.current(), request)
                .thenApply(
                    keyspace -> CreateKeyspaceResponse.newBuilder().setKeyspace(keyspace).build()),
        answer);
  }

  @Override
  public void alterKeyspace(
      AlterKeyspaceRequest request, StreamObserver<AlterKeyspaceResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .alter(Caller.current(), request)
                .thenApply(
                    keyspace -> AlterKeyspaceResponse.newBuilder().setKeyspace(keyspace).build()),
        answer);
  }

  @Override
  public void dropKeyspace(
      DropKeyspaceRequest request, StreamObserver<DropKeyspaceResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .drop(Caller.current(), request)
                .thenApply(done -> DropKeyspaceResponse.getDefaultInstance()),
        answer);
  }

  @Override
  public void replaceKeyspace(
      ReplaceKeyspaceRequest request, StreamObserver<ReplaceKeyspaceResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .replace(Caller.current(), request)
                .thenApply(
                    keyspace -> ReplaceKeyspaceResponse.newBuilder().setKeyspace(keyspace).build()),
        answer);
  }

  @Override
  public void replaceKeyspaces(
      ReplaceKeyspacesRequest request, StreamObserver<ReplaceKeyspacesResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .replaceAll(Caller.current(), request)
                .thenApply(
                    all -> ReplaceKeyspacesResponse.newBuilder().addAllKeyspaces(all).build()),
        answer);
  }

  @Override
  public void convertKeyspace(
      ConvertKeyspaceRequest request, StreamObserver<ConvertKeyspaceResponse> answer) {
    Responses.send(() -> conversions.begin(Caller.current(), request), answer);
  }

  @Override
  public void cancelConversion(
      CancelConversionRequest request, StreamObserver<CancelConversionResponse> answer) {
    Responses.send(() -> conversions.cancel(Caller.current(), request), answer);
  }

  @Override
  public void renameKeyspace(
      RenameKeyspaceRequest request, StreamObserver<RenameKeyspaceResponse> answer) {
    Responses.send(() -> conversions.rename(Caller.current(), request), answer);
  }

  @Override
  public void createIndex(CreateIndexRequest request, StreamObserver<CreateIndexResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .createIndex(Caller.current(), request)
                .thenApply(index -> CreateIndexResponse.newBuilder().setIndex(index).build()),
        answer);
  }

  @Override
  public void dropIndex(DropIndexRequest request, StreamObserver<DropIndexResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .dropIndex(Caller.current(), request)
                .thenApply(done -> DropIndexResponse.getDefaultInstance()),
        answer);
  }

  @Override
  public void listIndexes(ListIndexesRequest request, StreamObserver<ListIndexesResponse> answer) {
    Responses.send(
        () ->
            keyspaces
                .listIndexes(Caller.current(), request)
                .thenApply(all -> ListIndexesResponse.newBuilder().addAllIndexes(all).build()),
        answer);
  }

  @Override
  public void watchDrops(WatchDropsRequest request, StreamObserver<WatchDropsResponse> answer) {
    onWorker(
        Need.of(Role.ROLE_BACKUP, ""),
        () -> keyspaces.drops().poll(request).thenApplyAsync(drops -> drops, workers),
        answer);
  }

  @Override
  public void raiseVersions(RaiseVersionsRequest request, StreamObserver<AdjustedShards> answer) {
    onWorker(adjustments.needOf(request), () -> adjustments.raiseVersions(request), answer);
  }

  @Override
  public void resetShardTime(ResetShardTimeRequest request, StreamObserver<AdjustedShards> answer) {
    onWorker(
        Need.admin("reset shard time").withDetails(AuditDetails.fields(request)),
        () -> adjustments.resetTime(request),
        answer);
  }

  @Override
  public void digest(DigestRequest request, StreamObserver<DigestResponse> answer) {
    digests.open(request, answer);
  }

  @Override
  public void mark(MarkRequest request, StreamObserver<MarkResponse> answer) {
    onWorker(
        Need.admin("compare replicas"),
        () ->
            admin
                .mark(request.getNonce())
                .thenApply(shards -> MarkResponse.newBuilder().addAllShards(shards).build()),
        answer);
  }

  @Override
  public void rebuildShard(
      RebuildShardRequest request, StreamObserver<RebuildShardResponse> answer) {
    onWorker(
        Need.admin("rebuild shard " + request.getShard()),
        () ->
            CompletableFuture.completedFuture(
                RebuildShardResponse.newBuilder()
                    .setFrom(admin.rebuild(request.getShard()))
                    .build()),
        answer);
  }

  @Override
  public void compact(CompactRequest request, StreamObserver<Compaction> answer) {
    String name = request.getKeyspace();
    onWorker(
        Need.admin(name.isEmpty() ? "compact all keyspaces" : "compact keyspace " + name),
        () ->
            CompletableFuture.completedFuture(
                admin.compact(name.isEmpty() ? null : cluster.get().keyspace(name, 0))),
        answer);
  }

  @Override
  public void measureUsage(
      MeasureUsageRequest request, StreamObserver<MeasureUsageResponse> answer) {
    onWorker(
        Need.of(Role.ROLE_READ, request.getKeyspace()),
        () -> local.usage(request).thenApplyAsync(page -> page, workers),
        answer);
  }

  @Override
  public void listSnapshots(ListSnapshotsRequest request, StreamObserver<HeldSnapshots> answer) {
    onWorker(
        unlessNode(Need.of(Role.ROLE_ADMIN, "")),
        () -> CompletableFuture.completedFuture(readViews.held()),
        answer);
  }

  @Override
  public void releaseSnapshot(
      ReleaseSnapshotRequest request, StreamObserver<HeldSnapshots> answer) {
    onWorker(
        Need.admin("release snapshot %016x".formatted(request.getId())),
        () -> CompletableFuture.completedFuture(readViews.revoke(request.getId())),
        answer);
  }

  @Override
  public void overrideSetting(
      OverrideSettingRequest request, StreamObserver<OverrideSettingResponse> answer) {
    String action = (request.hasValue() ? "override" : "reset") + " setting " + request.getName();
    // The value of any other setting is refused, and might be a secret.
    String details = Settings.isLive(request.getName()) ? AuditDetails.fields(request) : "";
    onWorker(
        Need.admin(action).withDetails(details),
        () -> CompletableFuture.completedFuture(admin.overrideSetting(request)),
        answer);
  }

  @Override
  public void finishUpgrade(
      FinishUpgradeRequest request, StreamObserver<FinishUpgradeResponse> answer) {
    onWorker(
        Need.admin("finish the upgrade").withDetails(AuditDetails.fields(request)),
        () ->
            admin
                .finishUpgrade(request.getWithoutList())
                .thenApply(done -> FinishUpgradeResponse.getDefaultInstance()),
        answer);
  }

  @Override
  public void changeNodes(ChangeNodesRequest request, StreamObserver<ChangeNodesResponse> answer) {
    onWorker(
        Need.admin(
                "change members: "
                    + TextFormat.printer().emittingSingleLine(true).printToString(request))
            .withDetails(AuditDetails.fields(request)),
        () -> {
          request.getChangesList().forEach(Proposals::checkChange);
          return members.change(request);
        },
        answer);
  }

  @Override
  public void changeShards(
      ChangeShardsRequest request, StreamObserver<ChangeShardsResponse> answer) {
    onWorker(
        Need.admin("change shards").withDetails(AuditDetails.fields(request)),
        () -> shardChanges.change(request),
        answer);
  }

  @Override
  public void setReplication(
      SetReplicationRequest request, StreamObserver<ChangeNodesResponse> answer) {
    onWorker(
        Need.admin("set the replication factor").withDetails(AuditDetails.fields(request)),
        () -> members.setReplication(request),
        answer);
  }

  @Override
  public void setLeaderRegions(
      SetLeaderRegionsRequest request, StreamObserver<SetLeaderRegionsResponse> answer) {
    MetadataCommand command = MetadataCommand.newBuilder().setSetLeaderRegions(request).build();
    onWorker(
        Need.admin("set the leaders' regions").withDetails(AuditDetails.fields(request)),
        () -> {
          Proposals.check(command);
          return members
              .setLeaderRegions(command)
              .thenApply(done -> SetLeaderRegionsResponse.getDefaultInstance());
        },
        answer);
  }

  @Override
  public void removeNode(RemoveNodeRequest request, StreamObserver<RemoveNodeResponse> answer) {
    onWorker(Need.admin("remove node " + request.getId()), () -> members.remove(request), answer);
  }

  @Override
  public void allowRejoin(AllowRejoinRequest request, StreamObserver<AllowRejoinResponse> answer) {
    onWorker(
        Need.admin("let node " + request.getId() + " rejoin"),
        () -> members.allowRejoin(request),
        answer);
  }

  @Override
  public void recoverShards(RecoverShardsRequest request, StreamObserver<RecoveryReport> answer) {
    onWorker(
        Need.admin("recover shards").withDetails(AuditDetails.fields(request)),
        () -> recovery.apply(request),
        answer);
  }

  @Override
  public void setUser(SetUserRequest request, StreamObserver<SetUserResponse> answer) {
    onWorker(
        Need.admin("set user " + request.getName())
            .withDetails(AuditDetails.setUser(request, cluster.get())),
        () -> users.set(request),
        answer);
  }

  @Override
  public void rotateToken(RotateTokenRequest request, StreamObserver<SetUserResponse> answer) {
    onWorker(
        Need.admin("set user " + request.getName())
            .withDetails(AuditDetails.rotateToken(request, cluster.get())),
        () -> users.rotateToken(request),
        answer);
  }

  @Override
  public void removeUser(RemoveUserRequest request, StreamObserver<RemoveUserResponse> answer) {
    onWorker(
        Need.admin("remove user " + request.getName())
            .withDetails(AuditDetails.existingGrants(request.getName(), cluster.get())),
        () -> users.remove(request),
        answer);
  }

  @Override
  public void listUsers(ListUsersRequest request, StreamObserver<ListUsersResponse> answer) {
    onWorker(Need.of(Role.ROLE_ADMIN, ""), users::list, answer);
  }

  @Override
  public void listConflicts(
      ListConflictsRequest request, StreamObserver<ListConflictsResponse> answer) {
    onWorker(
        unlessNode(Need.of(Role.ROLE_READ, request.getKeyspace())),
        () -> journals.conflicts(request),
        answer);
  }

  @Override
  public void readMerges(ReadMergesRequest request, StreamObserver<ReadMergesResponse> answer) {
    onWorker(
        unlessNode(Need.of(Role.ROLE_READ, request.getKeyspace())),
        () -> journals.merges(request),
        answer);
  }

  /**
   * Admits a node, which reads for its thin clients and its console, and authorizes them itself.
   */
  private static Need unlessNode(Need need) {
    return Caller.current().proof() == Caller.Proof.NODE ? Need.KNOWN : need;
  }

  private <R> void onWorker(
      Need need, Supplier<CompletionStage<R>> work, StreamObserver<R> answer) {
    Caller caller = Caller.current();
    workers.execute(
        () -> Responses.send(() -> access.perform(caller, need, workers, work), answer));
  }
}
