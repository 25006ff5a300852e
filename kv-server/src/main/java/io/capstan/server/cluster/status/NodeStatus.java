package io.capstan.server.cluster.status;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.RaiseVersions;
import io.capstan.log.v1.ResetTime;
import io.capstan.protocol.Feature;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.BuildInfo;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.cluster.metadata.MembershipView;
import io.capstan.server.cluster.upgrade.Upgrade;
import io.capstan.server.coordinator.admission.RequestRates;
import io.capstan.server.core.VersionFloor;
import io.capstan.server.eventual.slice.EventualStatus;
import io.capstan.server.frontend.grpc.AdminService;
import io.capstan.server.observability.metrics.RecentRequests;
import io.capstan.server.observability.metrics.StalenessMeters;
import io.capstan.server.security.NodeCertificates;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.strong.migration.Migrations;
import io.capstan.server.strong.raft.GroupStatus;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.ShardCommands;
import io.capstan.server.strong.shard.ShardRestore;
import io.capstan.v1.Compaction;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.Node;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardDigest;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.SliceDigest;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The status and administrative operations that a node exposes to operators. Thread-safe. */
public final class NodeStatus implements AdminService.LocalNode {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final Duration AWAIT_READY_MAX = Duration.ofMillis(500);

  private final Node self;
  private final MembershipView view;
  private final LocalShards shards;
  private final ShardCommands commands;
  private final ShardRestore restore;
  private final EventualStatus eventual;
  private final RaftHost host;
  private final long metadataLineage;
  private final ReplicaUsage usage;
  private final Migrations migrations;
  private final DiskGuard disk;
  private final NodeSpace space;
  private final RequestedCompactions compactions;
  private final RecentRequests requests;
  private final RequestRates rates;
  private final StalenessMeters staleness;
  private final LongSupplier differences;
  private final Supplier<String> shardPolicy;
  private final Upgrade upgrade;
  private final Readiness readiness;
  private final Optional<NodeCertificates> certificates;
  private final Ticker ticker;
  private final long startedNanos;

  public NodeStatus(
      Node self,
      MembershipView view,
      LocalShards shards,
      ShardCommands commands,
      ShardRestore restore,
      EventualStatus eventual,
      RaftHost host,
      long metadataLineage,
      ReplicaUsage usage,
      Migrations migrations,
      DiskGuard disk,
      NodeSpace space,
      RequestedCompactions compactions,
      RecentRequests requests,
      RequestRates rates,
      StalenessMeters staleness,
      LongSupplier differences,
      Supplier<String> shardPolicy,
      Upgrade upgrade,
      Readiness readiness,
      Optional<NodeCertificates> certificates,
      Ticker ticker) {
    this.self = self;
    this.view = view;
    this.shards = shards;
    this.commands = commands;
    this.restore = restore;
    this.eventual = eventual;
    this.host = host;
    this.metadataLineage = metadataLineage;
    this.usage = usage;
    this.migrations = migrations;
    this.disk = disk;
    this.space = space;
    this.compactions = compactions;
    this.requests = requests;
    this.rates = rates;
    this.staleness = staleness;
    this.differences = differences;
    this.shardPolicy = shardPolicy;
    this.upgrade = upgrade;
    this.readiness = readiness;
    this.certificates = certificates;
    this.ticker = ticker;
    this.startedNanos = ticker.nanos();
  }

  /** Returns the reason why the node is not ready for requests, or empty if it is ready. */
  public Optional<String> notReady() {
    if (!view.get().formed()) {
      return Optional.of("the node has not formed or joined its cluster yet");
    }
    if (host.diskStalls().hasSteppedAside()) {
      return Optional.of(host.diskStalls().refusal());
    }
    return certificates
        .flatMap(NodeCertificates::unusable)
        .or(this::metadataFailure)
        .or(() -> shards.notReady(view.get()))
        .or(() -> restore.notReady(view.get()))
        .or(this::rejoining)
        .or(eventual::failure)
        .or(eventual::incomplete)
        .or(eventual::notReady);
  }

  /** Keeps a rolling restart from stopping the next node while a group is one voter short. */
  private Optional<String> rejoining() {
    ClusterState state = view.get();
    String id = self.getId();
    boolean missing =
        state.node(id).filter(Node::getRejoined).isPresent()
            && state.groups().stream()
                .anyMatch(
                    group ->
                        group.getPlannedReplicasList().contains(id)
                            && !group.getReplicasList().contains(id)
                            && group.getReplicasCount() < group.getPlannedReplicasCount());
    return missing
        ? Optional.of("the node has rejoined, and does not have all its replicas back yet")
        : Optional.empty();
  }

  private Optional<String> metadataFailure() {
    return host.group(metadataLineage)
        .filter(group -> !group.running())
        .map(RaftGroup::status)
        .filter(status -> status.failure() != null)
        .map(status -> "the metadata group has failed: " + status.failure());
  }

  /** Returns the number of local Raft groups that have failed or cannot be opened. */
  public int failedGroups() {
    return shards.failed() + (metadataFailure().isPresent() ? 1 : 0);
  }

  /** Returns true if this node leads the metadata group. */
  public boolean leadsMetadata() {
    return host.group(metadataLineage).filter(RaftGroup::leads).isPresent();
  }

  /** Returns the number of local Raft groups that serve requests and have no known leader. */
  public int leaderlessGroups() {
    ShardLayout layout = view.get().layout();
    List<Long> notServing =
        layout.shards().stream()
            .filter(shard -> !layout.isServing(shard))
            .map(Shard::getLineage)
            .toList();
    return (int)
        host.groups().stream()
            .filter(group -> group.running() && group.hasPeers())
            .filter(group -> !notServing.contains(group.lineage()))
            .filter(group -> group.leaderNodeId().isEmpty())
            .count();
  }

  /** Returns the bytes received from other nodes in snapshot and slice transfers. */
  public long copiedBytes() {
    return restore.copiedBytes() + eventual.copiedBytes();
  }

  @Override
  public CompletionStage<Void> awaitReady() {
    return readiness.await(AWAIT_READY_MAX);
  }

  @Override
  public String leader(int shard) {
    return shards.leader(shard);
  }

  @Override
  public GetNodeStatusResponse status(GetNodeStatusRequest request) {
    Optional<String> notReady = notReady();
    var status =
        GetNodeStatusResponse.newBuilder()
            .setNodeId(self.getId())
            .setIncarnation(self.getIncarnation())
            .setVersion(BuildInfo.current().version())
            .setRelease(BuildInfo.current().release())
            .setCommit(BuildInfo.current().commit())
            .setCertificateExpiresMillis(
                certificates.map(own -> own.expiry().toEpochMilli()).orElse(0L))
            .setReady(notReady.isEmpty())
            .setNotReadyBecause(notReady.orElse(""))
            .setUptimeMillis((ticker.nanos() - startedNanos) / NANOS_PER_MILLI)
            .setDiskFreeBytes(disk.usableBytes())
            .setDiskTotalBytes(disk.totalBytes())
            .setDiskStalled(host.diskStalls().isStalled())
            .setWritesRefusedForDisk(!disk.writesAllowed())
            .addAllRecoveries(view.get().metadata().getRecoveriesList())
            .setCopiedBytes(copiedBytes())
            .setDifferingReplicas(differences.getAsLong())
            .setShardPolicyStatus(shardPolicy.get())
            .setUpgradeFinished(upgrade.isFinished())
            .setLatestFormat(Feature.LATEST_FORMAT)
            .addAllHotKeys(request.getHotKeys() ? rates.hottest() : List.of())
            .addAllStaleness(staleness.totals())
            .addAllRequests(request.getRecentRequests() ? requests.all() : List.of(requests.now()));
    Map<Integer, Long> copied = restore.progress();
    shards
        .statuses()
        .forEach(
            (shard, group) ->
                status.addShards(
                    toShardStatus(shard, group, copied.get(shard), restore.failure(shard))
                        .toBuilder()
                        .setRowBytes(usage.diskBytes(shard))
                        .setUsage(usage.of(shard))
                        .setTimeAheadMillis(shards.timeAheadMillis(shard))));
    status
        .getShardsBuilderList()
        .forEach(shard -> migrations.progress(shard.getShard()).ifPresent(shard::setMigration));
    if (request.getSpace()) {
      status.getSpaceBuilder().addAllKeyspaces(space.keyspaces());
    }
    compactions.latest().ifPresent(status::setCompaction);
    status.setEventualBytes(eventual.diskBytes());
    eventual.hints().forEach((node, rows) -> status.addHintsBuilder().setNode(node).setRows(rows));
    host.group(metadataLineage)
        .ifPresent(group -> status.setMetadata(toShardStatus(0, group.status(), null, "")));
    return status.build();
  }

  private static ShardStatus toShardStatus(
      int shard, GroupStatus group, @Nullable Long copiedBytes, String copyFailure) {
    var status =
        ShardStatus.newBuilder()
            .setShard(shard)
            .setLeader(group.leaderNodeId())
            .setTerm(group.term())
            .setCommittedIndex(group.committed())
            .setAppliedIndex(group.applied().index())
            .setLogBytes(group.logBytes());
    status.setCopyFailure(copyFailure);
    if (copiedBytes != null) {
      status.setCopiedBytes(copiedBytes);
    }
    return group.failure() == null ? status.build() : status.setFailure(group.failure()).build();
  }

  @Override
  public List<CompletableFuture<ShardDigest>> digest(long nonce) {
    return commands.digest(nonce);
  }

  @Override
  public CompletionStage<Void> finishUpgrade(Collection<String> without) {
    return upgrade.finish(without);
  }

  @Override
  public Node located(Node member) {
    return view.withCurrentAddresses(member);
  }

  @Override
  public String rebuild(int shard) {
    return restore.rebuild(shard, view.get());
  }

  @Override
  public Compaction compact(@Nullable Keyspace keyspace) {
    return compactions.start(keyspace);
  }

  @Override
  public ListConflictsResponse conflicts(int incarnation, ListConflictsRequest request) {
    return eventual.conflicts().page(incarnation, request);
  }

  @Override
  public CompletionStage<ReadMergesResponse> merges(int incarnation, ReadMergesRequest request) {
    return eventual.feeds().read(incarnation, request);
  }

  @Override
  public CompletionStage<List<SliceDigest>> slices() {
    return eventual.digest();
  }

  @Override
  public CompletionStage<List<Integer>> mark(long nonce) {
    return commands.mark(nonce);
  }

  @Override
  public long clockMillis() {
    return shards.clockMillis();
  }

  @Override
  public boolean isAheadOfClock(long version) {
    return VersionFloor.isAheadOfClock(version, shards.clockMillis());
  }

  @Override
  public CompletionStage<List<Integer>> raiseVersions(
      Collection<Integer> wanted, Keyspace keyspace, long above) {
    VersionFloor.check(above);
    RaiseVersions.Builder raise =
        RaiseVersions.newBuilder().setFloor(VersionFloor.above(above, shards.clockMillis()));
    if (keyspace.hasHistory()) {
      raise.addHistories(keyspace.getIncarnation());
    }
    return commands.writeWhereLeading(wanted, Command.newBuilder().setRaiseVersions(raise).build());
  }

  @Override
  public CompletionStage<List<Integer>> resetTime(Collection<Integer> wanted) {
    return commands.writeWhereLeading(
        wanted, Command.newBuilder().setResetTime(ResetTime.getDefaultInstance()).build());
  }
}
