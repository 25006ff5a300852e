package io.capstan.client;

import io.capstan.client.admin.AdminRetries;
import io.capstan.client.admin.ConversionRequests;
import io.capstan.client.admin.DigestRun;
import io.capstan.client.admin.IndexRun;
import io.capstan.client.admin.KeyspaceAlterations;
import io.capstan.client.admin.KeyspaceRequests;
import io.capstan.client.admin.KeyspaceRun;
import io.capstan.client.admin.MetadataSurvey;
import io.capstan.client.admin.ShardBroadcast;
import io.capstan.client.admin.TokenRotation;
import io.capstan.client.conversion.ConversionCalls;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.ClusterViews;
import io.capstan.client.routing.FreshViews;
import io.capstan.client.transport.AdminCalls;
import io.capstan.client.transport.BackupCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.Compaction;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.CutPosition;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.ExportUsersResponse;
import io.capstan.v1.ExportedUser;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshots;
import io.capstan.v1.HotKey;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.LoadResponse;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.Mode;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.PauseTransactionsResponse;
import io.capstan.v1.RaiseVersionsRequest;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.RecoveryReport;
import io.capstan.v1.ReplaceKeyspaceRequest;
import io.capstan.v1.ReplaceKeyspacesRequest;
import io.capstan.v1.ResetShardTimeRequest;
import io.capstan.v1.Retention;
import io.capstan.v1.SetLeaderRegionsRequest;
import io.capstan.v1.SetReplicationRequest;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import io.capstan.v1.ShardMark;
import io.capstan.v1.Store;
import io.capstan.v1.TakeCutResponse;
import io.capstan.v1.User;
import io.capstan.v1.WatchDropsRequest;
import io.capstan.v1.WatchDropsResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Administrative operations on a cluster. Stages fail with {@link CapstanException}. Thread-safe.
 *
 * <p>A change is retried on one node after another until the deadline, but only while it has
 * definitely not been applied. If it may have been applied, the stage fails with OUTCOME_UNKNOWN;
 * check {@link CapstanClient#cluster} to find out.
 */
public final class Admin {
  /** The default time limit for each step of a digest, in which nodes read all their rows. */
  public static final Duration DIGEST_DEADLINE = Duration.ofMinutes(1);

  /** Long, because the node must flush its memory and may be busy with another checkpoint. */
  private static final Duration CHECKPOINT_DEADLINE = Duration.ofMinutes(1);

  /** Independent of the client's deadline, because a node holds the call for a second. */
  private static final Duration WATCH_DROPS_DEADLINE = Duration.ofSeconds(5);

  static {
    ConversionCalls.provide((admin, limit) -> new ConversionRequests(admin.survey, limit));
  }

  private final AdminCalls calls;
  private final BackupCalls backupCalls;

  private final FreshViews freshViews;
  private final AdminRetries retries;
  private final MetadataSurvey survey;
  private final KeyspaceRequests keyspaces;
  private final ShardBroadcast allShards;
  private final Duration deadline;

  Admin(
      AdminCalls calls,
      BackupCalls backupCalls,
      ClusterViews views,
      FreshViews freshViews,
      Executor delayed,
      Ticker ticker,
      Duration deadline) {
    this.calls = calls;
    this.backupCalls = backupCalls;

    this.freshViews = freshViews;
    this.retries = new AdminRetries(views, freshViews, delayed, ticker, deadline);
    this.survey = new MetadataSurvey(calls, views, freshViews, ticker, freshViews.timeouts());
    this.keyspaces = new KeyspaceRequests(calls, retries, survey, deadline);
    this.allShards = new ShardBroadcast(calls, retries, views);
    this.deadline = deadline;
  }

  /** Returns the client's deadline, which applies to calls that take no limit. */
  public Duration deadline() {
    return deadline;
  }

  /**
   * Creates the keyspaces that do not exist, and waits briefly until all responding members know
   * them. Safe to repeat, and to call from many clients at once. Fails with KEYSPACE_EXISTS if a
   * keyspace differs from its definition. Only a creation needs the admin role.
   *
   * @return the keyspaces, in the order of their definitions
   */
  public CompletionStage<List<Keyspace>> ensureKeyspaces(
      List<KeyspaceDefinition> required, Duration limit) {
    return new KeyspaceRun(survey, RequestOptions.requirePositive(limit))
        .ensure(List.copyOf(required));
  }

  /**
   * Like {@link #ensureKeyspaces}, but for an application's start, which an operator's changes must
   * not prevent. The alterable options of an existing keyspace may differ, unless they give less
   * consistency or durability. A required change feed is turned on, or else the call fails. If the
   * caller's role and the cluster allow it, a feed is also extended, and a conflict journal turned
   * on.
   */
  public CompletionStage<List<Keyspace>> provideKeyspaces(
      List<KeyspaceDefinition> required, Duration limit) {
    return new KeyspaceAlterations(survey, RequestOptions.requirePositive(limit))
        .provide(List.copyOf(required));
  }

  /** Returns the keyspaces in the newest view of any reachable member, ordered by name. */
  public CompletionStage<List<Keyspace>> listKeyspaces(Duration limit) {
    return new KeyspaceRun(survey, RequestOptions.requirePositive(limit)).list();
  }

  /** Like {@link #dropKeyspace}, but returns whether the keyspace existed. */
  public CompletionStage<Boolean> dropKeyspaceIfExists(String name, Duration limit) {
    return new KeyspaceRun(survey, RequestOptions.requirePositive(limit)).drop(name);
  }

  /**
   * Creates a keyspace. Before completing, waits briefly for the keyspace to appear in this
   * client's cluster view.
   */
  public CompletionStage<Keyspace> createKeyspace(String name, Mode mode, KeyspaceOptions options) {
    return keyspaces.create(
        CreateKeyspaceRequest.newBuilder().setName(name).setMode(mode).setOptions(options).build());
  }

  /**
   * Creates a keyspace with any combination of properties.
   *
   * @return the keyspace, which may lack some if a node of an earlier release handled the request
   */
  public CompletionStage<Keyspace> createKeyspace(CreateKeyspaceRequest request) {
    return keyspaces.createChecked(request);
  }

  /**
   * Creates a STRONG keyspace with hash tags, in which keys with the same {@code {tag}} are in the
   * same shard.
   *
   * @return the keyspace, which lacks hash tags if a node of an earlier release handled the request
   */
  public CompletionStage<Keyspace> createTaggedKeyspace(String name, KeyspaceOptions options) {
    return keyspaces.create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_STRONG)
            .setOptions(options)
            .setHashTags(true)
            .build());
  }

  /**
   * Creates an EVENTUAL keyspace whose rows are linearizable registers: STRONG reads see every
   * completed write, without a leader. Fails with VERSION_UNSUPPORTED until all members support
   * registers.
   *
   * @return the keyspace, which has plain rows if a node of an earlier release handled the request
   */
  public CompletionStage<Keyspace> createRegisterKeyspace(String name, KeyspaceOptions options) {
    return keyspaces.create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_EVENTUAL)
            .setOptions(options)
            .setLinearizableRegister(true)
            .build());
  }

  /**
   * Creates an EVENTUAL keyspace that keeps siblings, for {@link
   * io.capstan.client.merge.AsyncSiblings} and the other CRDTs in its package. Fails with
   * VERSION_UNSUPPORTED until all members support siblings.
   *
   * @return the keyspace, which lacks siblings if a node of an earlier release handled the request
   */
  public CompletionStage<Keyspace> createSiblingsKeyspace(String name, KeyspaceOptions options) {
    return keyspaces.create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_EVENTUAL)
            .setOptions(options)
            .setSiblings(true)
            .build());
  }

  /**
   * Creates a STRONG keyspace with history, for {@link ShardHistory}. Fails with
   * VERSION_UNSUPPORTED until all members support history.
   *
   * @return the keyspace, which lacks history if a node of an earlier release handled the request
   */
  public CompletionStage<Keyspace> createHistoryKeyspace(
      String name, Retention history, boolean hashTags, KeyspaceOptions options) {
    return keyspaces.create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_STRONG)
            .setOptions(options)
            .setHashTags(hashTags)
            .setHistory(history)
            .build());
  }

  /**
   * Creates a STRONG keyspace that stays in the cluster's initial shards when those are split.
   * Fails with VERSION_UNSUPPORTED until an upgrade from release 2 is finished.
   */
  public CompletionStage<Keyspace> createPinnedKeyspace(
      String name, boolean hashTags, KeyspaceOptions options) {
    return keyspaces.createPinned(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_STRONG)
            .setOptions(options)
            .setHashTags(hashTags)
            .setPinned(true)
            .build());
  }

  /**
   * Changes the keyspace options that are set in {@code request}. Pinning fails with
   * VERSION_UNSUPPORTED until an upgrade from release 2 is finished.
   */
  public CompletionStage<Keyspace> alterKeyspace(AlterKeyspaceRequest request) {
    return keyspaces.alter(request);
  }

  /**
   * Changes the options that a definition sets, and waits briefly until all responding members know
   * them. Fails with KEYSPACE_EXISTS if it sets a permanent property that the keyspace lacks.
   */
  public CompletionStage<Keyspace> alterKeyspace(KeyspaceDefinition definition, Duration limit) {
    return new KeyspaceAlterations(survey, RequestOptions.requirePositive(limit)).alter(definition);
  }

  /** Drops a keyspace with all its rows, and revokes all grants on it. */
  public CompletionStage<Void> dropKeyspace(String name) {
    DropKeyspaceRequest request = DropKeyspaceRequest.newBuilder().setName(name).build();
    return retries.change((address, limit) -> calls.dropKeyspace(address, request, limit));
  }

  /**
   * Atomically drops a keyspace, if it exists, and gives its name to another one. Grants on the
   * name stay, and the replacement begins to build the indexes that it lacks. Fails with
   * VERSION_UNSUPPORTED until an upgrade from release 2 is finished.
   */
  public CompletionStage<Keyspace> replaceKeyspace(String name, Keyspace replacement) {
    ReplaceKeyspaceRequest request =
        ReplaceKeyspaceRequest.newBuilder()
            .setName(name)
            .setReplacement(replacement.getIncarnation())
            .build();
    return retries.idempotent((address, limit) -> calls.replaceKeyspace(address, request, limit));
  }

  /**
   * Like {@link #replaceKeyspace}, but replaces all keyspaces or none. The replacements open only
   * once no shard serves any of the old STRONG keyspaces. After a timeout, the cluster may still
   * complete the call, which is safe to repeat. Fails with VERSION_UNSUPPORTED until an upgrade
   * from release 3 is finished.
   *
   * @param replacements the keyspaces by the names that they take
   * @return the renamed keyspaces, in the map's order
   */
  public CompletionStage<List<Keyspace>> replaceKeyspaces(Map<String, Keyspace> replacements) {
    var all = ReplaceKeyspacesRequest.newBuilder();
    replacements.forEach((name, keyspace) ->
        all.addReplacementsBuilder().setName(name).setReplacement(keyspace.getIncarnation()));
    ReplaceKeyspacesRequest request = all.build();
    return retries.idempotent((address, limit) -> calls.replaceKeyspaces(address, request, limit));
  }

  /**
   * Creates a secondary index, and returns its state without waiting for the build. Safe to repeat.
   * Fails with INDEX_EXISTS if an index of this name has other fields, and with VERSION_UNSUPPORTED
   * until an upgrade from release 4 is finished. Needs the admin role in the keyspace.
   *
   * @param fields JSON pointers, such as {@code /customer/name}
   */
  public CompletionStage<IndexStatus> createIndex(
      String keyspace, String name, List<String> fields, Duration limit) {
    return new IndexRun(survey, RequestOptions.requirePositive(limit))
        .create(keyspace, name, List.copyOf(fields));
  }

  /**
   * Creates the indexes that a keyspace lacks, and waits until they are ready or the limit has
   * passed. Drops none, and creates none if one exists with other fields (INDEX_EXISTS). Safe to
   * repeat, and to call from many clients at once. Only a creation needs the admin role.
   *
   * @param required the names and fields; ids are ignored
   * @return the indexes in the same order, which are not ready if their builds take longer. A call
   *     that creates nothing does not wait for shards that fail to report
   */
  public CompletionStage<List<IndexStatus>> provideIndexes(
      String keyspace, List<IndexDefinition> required, Duration limit) {
    return new IndexRun(survey, RequestOptions.requirePositive(limit))
        .provide(keyspace, List.copyOf(required));
  }

  /**
   * Returns the indexes of a keyspace with their states. Needs the read role.
   *
   * @param keyspace a keyspace's name, or empty for all that the caller may read
   */
  public CompletionStage<List<IndexStatus>> listIndexes(String keyspace, Duration limit) {
    return new IndexRun(survey, RequestOptions.requirePositive(limit)).list(keyspace);
  }

  /**
   * Drops an index, but never one that is created after this call has read the metadata. Fails with
   * INDEX_UNKNOWN if there is none. Needs the admin role in the keyspace.
   */
  public CompletionStage<Void> dropIndex(String keyspace, String name, Duration limit) {
    return new IndexRun(survey, RequestOptions.requirePositive(limit)).drop(keyspace, name);
  }

  /**
   * Raises the row versions and revisions of a STRONG keyspace above any that another cluster can
   * have issued so far, and compacts the keyspace's history. Used when restoring a backup of that
   * cluster. Fails with VERSION_UNSUPPORTED until an upgrade from release 2 is finished.
   *
   * @param above the highest version index or revision that the other cluster is known to have
   *     issued. If it exceeds the current time in microseconds, the caller needs the admin role in
   *     all keyspaces
   */
  public CompletionStage<Void> raiseVersions(String keyspace, long above) {
    RaiseVersionsRequest request =
        RaiseVersionsRequest.newBuilder()
            .setKeyspace(keyspace)
            .setAbove(above)
            .setKnowsSplits(true)
            .build();
    return allShards.send((address, shards, limit) ->
        calls.raiseVersions(address, request.toBuilder().addAllShards(shards).build(), limit));
  }

  /**
   * Makes TTLs and leases expire normally again in shards whose time a faulty clock moved into the
   * future. Expired rows and leases are not restored. Fails with VERSION_UNSUPPORTED until an
   * upgrade from release 2 is finished.
   */
  public CompletionStage<Void> resetShardTime() {
    return allShards.send((address, shards, limit) ->
        calls.resetShardTime(
            address, ResetShardTimeRequest.newBuilder().addAllShards(shards).build(), limit));
  }

  /** Returns a cluster view that includes every change acknowledged before this call. */
  public CompletionStage<ClusterView> latestCluster() {
    return retries.idempotent(calls::latestCluster).thenApply(ClusterView::new);
  }

  /** Returns the status of one node. Fails with INVALID_ARGUMENT if no member has this id. */
  public CompletionStage<GetNodeStatusResponse> nodeStatus(String nodeId) {
    return retries.at(nodeId, address -> calls.nodeStatus(address, deadline));
  }

  /**
   * Returns the status of one node, with the optional parts that the request selects. A node omits
   * the parts that its release lacks.
   */
  public CompletionStage<GetNodeStatusResponse> nodeStatus(
      String nodeId, GetNodeStatusRequest request) {
    return retries.at(nodeId, address -> calls.nodeStatus(address, request, deadline));
  }

  /**
   * Like {@link #nodeStatus}, but the node first tests its links to the other members, and also
   * reports the voters of the groups that it leads. Releases 1 to 4 return the ordinary status.
   */
  public CompletionStage<GetNodeStatusResponse> probe(String nodeId) {
    return retries.at(nodeId, address -> calls.probe(address, deadline));
  }

  /** Returns the keys most requested on one node in the last few seconds, hottest first. */
  public CompletionStage<List<HotKey>> hotKeys(String nodeId) {
    return retries
        .at(nodeId, address -> calls.hotKeys(address, deadline))
        .thenApply(GetNodeStatusResponse::getHotKeysList);
  }

  /**
   * Returns the estimated size of each keyspace on one node. Releases 1 and 2 fail with
   * VERSION_UNSUPPORTED.
   */
  public CompletionStage<List<KeyspaceSpace>> keyspaceSpace(String nodeId) {
    return retries
        .at(nodeId, address -> calls.space(address, deadline))
        .thenApply(status -> {
          if (!status.hasSpace()) {
            throw CapstanException.of(
                Failure.VERSION_UNSUPPORTED,
                "the node runs an earlier release, which does not report keyspace sizes");
          }
          return status.getSpace().getKeyspacesList();
        });
  }

  /**
   * Returns one page of the sums of a node's rows in a keyspace, by prefix or hash tag. Needs the
   * right to read the keyspace. Fails with UNAVAILABLE if the node does not hold the first slice of
   * the cursor. Releases 1 to 4 fail with VERSION_UNSUPPORTED.
   */
  public CompletionStage<MeasureUsageResponse> measureUsage(
      String nodeId, MeasureUsageRequest request) {
    return retries.at(nodeId, address -> calls.measureUsage(address, request, deadline));
  }

  /**
   * Makes a node compact its row files, which frees the space of deleted and overwritten rows.
   * {@link #nodeStatus} reports the progress. Fails with UNAVAILABLE while the node runs a
   * requested compaction of another keyspace. Releases 1 and 2 fail with VERSION_UNSUPPORTED.
   *
   * @param keyspace the keyspace to compact, or empty for all of the node's data
   * @return the compaction, once it has started
   */
  public CompletionStage<Compaction> compact(String nodeId, String keyspace) {
    return retries.at(nodeId, address -> calls.compact(address, keyspace, deadline));
  }

  /**
   * Returns the held snapshots of which a node keeps a part. Needs the admin role in all keyspaces.
   * Releases 1 to 4 fail with VERSION_UNSUPPORTED.
   */
  public CompletionStage<HeldSnapshots> heldSnapshots(String nodeId) {
    return retries.at(nodeId, address -> calls.listSnapshots(address, deadline));
  }

  /**
   * Releases a node's part of a held snapshot, whose reads then fail with SNAPSHOT_EXPIRED. Safe to
   * repeat. Needs the same role and release as {@link #heldSnapshots}.
   *
   * @return the released part, or no snapshots if the node had none with this id
   */
  public CompletionStage<HeldSnapshots> releaseSnapshot(String nodeId, long id) {
    return retries.at(nodeId, address -> calls.releaseSnapshot(address, id, deadline));
  }

  /**
   * Overrides a live setting on one node for a while, or ends the override. After a timeout, the
   * node may have applied the request, which is safe to repeat. Needs the admin role in all
   * keyspaces. Releases 1 to 4 fail with VERSION_UNSUPPORTED.
   */
  public CompletionStage<OverrideSettingResponse> overrideSetting(
      String nodeId, OverrideSettingRequest request) {
    return retries.at(nodeId, address -> calls.overrideSetting(address, request, deadline));
  }

  /**
   * Makes a node replace its replica of a STRONG shard with a snapshot from another replica. {@link
   * #nodeStatus} reports the progress.
   *
   * @return the source node, once the snapshot transfer has started
   */
  public CompletionStage<String> rebuild(String nodeId, int shard) {
    return freshViews
        .within(deadline)
        .thenCompose(
            view -> calls.rebuildShard(AdminRetries.address(view, nodeId), shard, deadline));
  }

  /**
   * Finalizes the upgrade of a node, enabling formats that its previous release cannot read. The
   * node cannot be downgraded afterward. Fails with VERSION_UNSUPPORTED unless all members respond
   * and run this release.
   *
   * @param without members that need not respond
   */
  public CompletionStage<Void> finishUpgrade(String nodeId, Collection<String> without) {
    return freshViews
        .within(deadline)
        .thenCompose(
            view -> calls.finishUpgrade(AdminRetries.address(view, nodeId), without, deadline));
  }

  /**
   * Changes the membership and starts the resulting replica moves, whose progress {@link
   * CapstanClient#cluster} shows. With {@code plan_only}, only returns the moves.
   */
  public CompletionStage<ChangeNodesResponse> changeNodes(ChangeNodesRequest request) {
    return requireRegions(request.getChangesList().stream().anyMatch(change -> change.hasRegion()))
        .thenCompose(supported ->
            retries.change((address, limit) -> calls.changeNodes(address, request, limit)));
  }

  /** Fails if a request uses regions while a node could still ignore those fields. */
  private CompletionStage<Void> requireRegions(boolean used) {
    return !used
        ? CompletableFuture.completedFuture(null)
        : latestCluster()
            .thenAccept(view -> {
              if (!Feature.REGIONS.isIn(view.toProto().getFormat())) {
                throw Feature.REGIONS.refusal();
              }
            });
  }

  /**
   * Splits or merges STRONG shards. Completes when the migrations have been queued; {@link
   * CapstanClient#cluster} shows their progress. With {@code plan_only}, only returns the plan.
   */
  public CompletionStage<ChangeShardsResponse> changeShards(ChangeShardsRequest request) {
    return retries.change((address, limit) -> calls.changeShards(address, request, limit));
  }

  /**
   * Changes the replication factor or the counts of regions, and starts the replica moves like
   * {@link #changeNodes}.
   */
  public CompletionStage<ChangeNodesResponse> setReplication(SetReplicationRequest request) {
    return requireRegions(request.getRegionsCount() > 0)
        .thenCompose(supported ->
            retries.change((address, limit) -> calls.setReplication(address, request, limit)));
  }

  /** Removes a member that no longer holds any replicas. */
  public CompletionStage<Void> removeNode(String nodeId) {
    return retries.change((address, limit) -> calls.removeNode(address, nodeId, limit));
  }

  /**
   * Removes the lost members, and recovers the shards and metadata that have no majority without
   * them. Acknowledged writes may be lost. After any failure, repeat the call to complete the
   * recovery.
   *
   * @param nodeId the survivor that runs the recovery, even after this call has timed out
   */
  public CompletionStage<RecoveryReport> recoverShards(
      String nodeId, RecoverShardsRequest request, Duration timeout) {
    return retries.at(nodeId, address -> calls.recoverShards(address, request, timeout));
  }

  /**
   * Sets the regions in which leaders should be, the most preferred first. An empty list clears the
   * preference. Completes before the leaders have moved.
   */
  public CompletionStage<Void> setLeaderRegions(List<String> regions) {
    var request = SetLeaderRegionsRequest.newBuilder().addAllRegions(regions).build();
    return retries.idempotent((address, limit) -> calls.setLeaderRegions(address, request, limit));
  }

  /** Allows a member that lost its disk to rejoin once, under the same id, with an empty disk. */
  public CompletionStage<Void> allowRejoin(String nodeId) {
    return retries.idempotent((address, limit) -> calls.allowRejoin(address, nodeId, limit));
  }

  /**
   * Returns all users with their token hashes, for a backup. Release 2 fails with
   * VERSION_UNSUPPORTED.
   */
  public CompletionStage<List<ExportedUser>> exportUsers() {
    return retries
        .idempotent(backupCalls::exportUsers)
        .thenApply(ExportUsersResponse::getUsersList);
  }

  /**
   * Creates or updates a user. A new token appears only in the response and cannot be retrieved
   * later.
   */
  public CompletionStage<SetUserResponse> setUser(SetUserRequest request) {
    return retries.change((address, limit) -> calls.setUser(address, request, limit));
  }

  /**
   * Issues a new token for an existing user, which appears only in the response.
   *
   * <p>After an unknown outcome, repeat the call: all earlier tokens share the overlap. An overlap
   * fails with VERSION_UNSUPPORTED, and changes nothing, until the upgrade from release 2 is
   * finished.
   *
   * @param ttl the lifetime of the new token, or zero for no expiry
   * @param overlap how much longer earlier tokens remain valid, unless they expire sooner; zero
   *     revokes them
   * @throws IllegalArgumentException if a duration is neither zero nor at least one millisecond
   */
  public CompletionStage<SetUserResponse> rotateToken(String name, Duration ttl, Duration overlap) {
    return new TokenRotation(calls, retries).run(name, ttl, overlap);
  }

  /** Removes a user, whose requests are rejected from then on. */
  public CompletionStage<Void> removeUser(String name) {
    return retries.change((address, limit) -> calls.removeUser(address, name, limit));
  }

  public CompletionStage<List<User>> users() {
    return retries.idempotent(calls::users);
  }

  /**
   * Creates a checkpoint of one of a node's stores, so that its files can be read. STRONG shards
   * are consistent with each other only within {@link #pauseTransactions}.
   *
   * @param view the view from which the node was chosen
   * @param shards the STRONG shards or EVENTUAL slices to read from the node
   */
  public CompletionStage<NodeCheckpoint> checkpoint(
      ClusterView view, String nodeId, Store store, List<Integer> shards) {
    BeginCheckpointRequest request =
        BeginCheckpointRequest.newBuilder()
            .setStore(store)
            .addAllShards(shards)
            .setEpoch(view.epoch())
            .setPauses(Feature.TRANSACTIONS.isIn(view.toProto()))
            .build();
    return checkpoint(AdminRetries.address(view, nodeId), request);
  }

  /**
   * Creates a checkpoint of STRONG shards that can be {@linkplain NodeCheckpoint#advance advanced}.
   */
  public CompletionStage<NodeCheckpoint> checkpointBeforeCut(
      ClusterView view, String nodeId, List<Integer> shards) {
    var request =
        BeginCheckpointRequest.newBuilder()
            .setStore(Store.STORE_STRONG)
            .addAllShards(shards)
            .setEpoch(view.epoch());
    return checkpoint(AdminRetries.address(view, nodeId), request.setAdvances(true).build());
  }

  /**
   * Polls a node for the drops that wait for an archiver of change feeds. Releases 1 to 4 fail with
   * VERSION_UNSUPPORTED.
   */
  public CompletionStage<WatchDropsResponse> watchDrops(String nodeId, WatchDropsRequest request) {
    return retries.at(nodeId, address -> calls.watchDrops(address, request, WATCH_DROPS_DEADLINE));
  }

  /** Asks a node for the log positions of all STRONG shards at one instant during this call. */
  public CompletionStage<List<CutPosition>> takeCut(ClusterView view, String nodeId) {
    return AdminRetries.asRead(
            backupCalls.takeCut(AdminRetries.address(view, nodeId), CHECKPOINT_DEADLINE))
        .thenApply(TakeCutResponse::getShardsList);
  }

  private CompletionStage<NodeCheckpoint> checkpoint(
      String address, BeginCheckpointRequest request) {
    return AdminRetries.asRead(
        backupCalls
            .begin(address, request, CHECKPOINT_DEADLINE)
            .thenApply(
                begun -> new NodeCheckpoint(backupCalls, address, CHECKPOINT_DEADLINE, begun)));
  }

  /**
   * Sends a node one step of a restore that ingests files. Every step is safe to repeat.
   *
   * @param view the view from which the node was chosen
   */
  public CompletionStage<LoadResponse> load(ClusterView view, String nodeId, LoadRequest step) {
    var request = step.toBuilder().setClusterIncarnation(view.incarnation()).setEpoch(view.epoch());
    return AdminRetries.asRead(
        backupCalls.load(AdminRetries.address(view, nodeId), request.build(), CHECKPOINT_DEADLINE));
  }

  /**
   * Asks a node to pause the cluster's writes across shards. Checkpoints hold whole transactions if
   * they are created between a start and an end that return the same marks.
   *
   * @param id a random number that identifies the pause
   * @param duration at most five seconds, or zero to end the pause; a shard gets 5% more for each
   *     shard that is paused after it
   */
  public CompletionStage<List<ShardMark>> pauseTransactions(
      ClusterView view, String nodeId, long id, Duration duration) {
    var request =
        PauseTransactionsRequest.newBuilder()
            .setId(id)
            .setMillis(Math.toIntExact(duration.toMillis()));
    return AdminRetries.asRead(
            backupCalls.pause(
                AdminRetries.address(view, nodeId), request.build(), CHECKPOINT_DEADLINE))
        .thenApply(PauseTransactionsResponse::getShardsList);
  }

  /**
   * Hashes all replicas of each shard at the same log entry, so that equal hashes mean identical
   * replicas. All members must be up. Each step may take up to {@link #DIGEST_DEADLINE}.
   */
  public CompletionStage<List<NodeDigest>> digest() {
    return digest(DIGEST_DEADLINE);
  }

  /**
   * Like {@link #digest()}, but each step may take up to {@code limit}. Canceling the result ends
   * the calls.
   */
  public CompletionStage<List<NodeDigest>> digest(Duration limit) {
    CompletableFuture<Void> abandoned = new CompletableFuture<>();
    CompletionStage<List<NodeDigest>> digests =
        AdminRetries.asRead(
            freshViews
                .within(deadline)
                .thenCompose(
                    view -> new DigestRun(calls, view, limit).run(abandoned, NodeDigest::new)));
    Futures.onCompletion(digests, (done, failure) -> abandoned.cancel(false));
    return digests;
  }
}
