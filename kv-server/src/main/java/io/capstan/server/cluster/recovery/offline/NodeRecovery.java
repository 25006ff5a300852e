package io.capstan.server.cluster.recovery.offline;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.RecoveryPlan;
import io.capstan.server.bulk.Exports;
import io.capstan.server.cluster.recovery.MigrationRecovery;
import io.capstan.server.cluster.recovery.OfflineShards;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.ConversionTransition;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataApplier;
import io.capstan.server.metadata.SingleNodeRecovery;
import io.capstan.server.metadata.StagedMetadataSnapshot;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.LoadPaths;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.Identity;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.SideloadedFiles;
import io.capstan.server.strong.raft.RatisInternals;
import io.capstan.server.strong.raft.storage.LogEnd;
import io.capstan.server.strong.raft.storage.LoneVoter;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.shard.RaftPeers;
import io.capstan.server.strong.shard.ReplicaStates;
import io.capstan.server.strong.shard.StagedSnapshots;
import io.capstan.session.SessionToken;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Offline disaster recovery that turns a stopped node's directory into a single-node cluster, for
 * use when a quorum is permanently lost. Every entry in this node's Raft logs is treated as
 * committed; data that only other nodes had is lost.
 *
 * <p>Crash safety: once recovery has started, the directory is unusable for anything else until
 * {@link #run} completes. Running it again resumes the recovery. Not thread-safe.
 */
public final class NodeRecovery implements AutoCloseable {
  private final FileOps files;
  private final NodeDirectory directory;
  private final Identity identity;
  private final RowStore rows;
  private final MembershipView view = new MembershipView();
  private final ReplicaStates states;
  private final LoneVoter groups;
  private final MigrationRecovery migrations;

  /**
   * Opens a node's data directory.
   *
   * @throws IdentityException if the path is not a data directory or is in use
   * @throws io.capstan.server.storage.StoreException if the row store cannot be opened
   */
  public NodeRecovery(FileOps files, Path root, long pid) throws IOException {
    RatisInternals.requireSupported();
    this.files = files;
    this.identity = NodeDirectory.identity(files, root);
    this.directory =
        NodeDirectory.open(
            files, root, identity.clusterId(), identity.nodeId(), () -> identity, pid);
    this.rows = open(directory);
    this.migrations = new MigrationRecovery(rows);
    this.states =
        new ReplicaStates(
            identity.clusterId(),
            () -> rows,
            new StagedSnapshots(files, directory.copies()),
            new StagedMetadataSnapshot(files, directory.metadataCopy()),
            new SideloadedFiles(new LoadPaths(directory.loads())),
            shard -> {},
            view,
            () -> false,
            BackgroundScans.unlimited(Runnable::run));
    this.groups =
        new LoneVoter(directory.raft(), SessionToken.fingerprint(identity.clusterId()), states);
    var unused = new MetadataApplier(rows, view::advance).restore();
  }

  private static RowStore open(NodeDirectory directory) throws IOException {
    try {
      return RocksRowStore.open(directory.strong(), RocksOptions.STRONG);
    } catch (RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  public Identity identity() {
    return identity;
  }

  /** Returns the last known cluster state. Its cluster ID is empty if the cluster never formed. */
  public ClusterState cluster() {
    return view.get();
  }

  /** Returns true if an earlier recovery was interrupted. */
  public boolean hasBegun() throws IOException {
    return files.read(directory.recovery()).isPresent();
  }

  /**
   * Returns the data that recovery would lose because this node has no replica of it. During a
   * split or merge, {@link #run} may find that more or less is lost.
   */
  public Recovery losses(InstantSource clock) {
    return SingleNodeRecovery.losses(view.get(), identity.nodeId(), clock.millis());
  }

  /** Returns the end of the local log of each STRONG shard. */
  public Map<Integer, LogEnd> logEnds() throws IOException {
    Map<Integer, LogEnd> ends = new TreeMap<>();
    List<Long> localLineages = groups.lineages();
    for (Shard shard : view.get().shards()) {
      if (localLineages.contains(shard.getLineage())) {
        ends.put(shard.getId(), groups.end(shard.getLineage()));
      }
    }
    return ends;
  }

  /** Performs the recovery, and returns the initial metadata of the recovered cluster. */
  public ClusterMetadata run(InstantSource clock, RandomGenerator random) throws IOException {
    byte[] written = files.read(directory.recovery()).orElse(new byte[0]);
    RecoveryPlan plan = RecoveryPlan.parseFrom(written);
    if (plan.getIncarnation().isEmpty()) {
      // Point of no return: recovery must now run to completion.
      files.writeAtomically(directory.recovery(), new byte[0]);
      plan = plan(clock, random);
      files.writeAtomically(directory.recovery(), plan.toByteArray());
    }
    execute(plan, clock);
    files.delete(directory.recovery());
    return plan.getMetadata();
  }

  /** Applies all log entries and returns a plan with the position at which each group restarts. */
  private RecoveryPlan plan(InstantSource clock, RandomGenerator random) throws IOException {
    RecoveryPlan.Builder plan = RecoveryPlan.newBuilder();
    Map<Long, LogPosition> ends = new HashMap<>();
    for (long lineage : groups.lineages()) {
      ends.put(lineage, groups.applyAll(lineage));
    }
    new TransactionRecovery(rows, clock.millis()).run();
    List<Integer> local =
        ends.keySet().stream().flatMap(lineage -> states.shard(lineage).stream()).toList();
    MigrationRecovery.Result found =
        migrations.plan(withMissedSwaps(local, clock), losses(clock), local);
    for (Shard shard : found.cluster().shards()) {
      plan.addGroups(
          group(
              shard.getLineage(),
              ends.getOrDefault(shard.getLineage(), migrations.positionOf(shard.getId()))));
    }
    long metadata = states.metadataLineage();
    plan.addGroups(group(metadata, ends.getOrDefault(metadata, LogPosition.NOTHING)));
    // Flush before the plan is persisted, because the logs restart from the planned positions.
    rows.flush();
    Identity next = Identity.create(identity.clusterId(), identity.nodeId(), random);
    return plan.setIncarnation(next.incarnation())
        .setMetadata(SingleNodeRecovery.state(found.cluster(), found.losses(), next.incarnation()))
        .build();
  }

  /** Returns the metadata with the swaps that the local shards have learned of before it. */
  private ClusterState withMissedSwaps(List<Integer> local, InstantSource clock) {
    var shards = new OfflineShards(rows);
    var applied = local.stream().flatMap(shard -> shards.applied(shard).stream()).toList();
    return new ClusterState(
        ConversionTransition.withMissedSwaps(view.get().metadata(), applied, clock.millis()));
  }

  private static RecoveryPlan.Group group(long lineage, LogPosition last) {
    LogPosition from = LoneVoter.behind(last);
    return RecoveryPlan.Group.newBuilder()
        .setLineage(lineage)
        .setTerm(from.term())
        .setIndex(from.index())
        .build();
  }

  private void execute(RecoveryPlan plan, InstantSource clock) throws IOException {
    List<Integer> histories = OfflineShards.histories(plan.getMetadata());
    var node = plan.getMetadata().getNodes(0);
    RaftPeerSpec self = RaftPeers.voter(node);
    // The transfers belong to the old cluster.
    Exports.deleteAll(files, directory.copies());
    new StagedSnapshots(files, directory.copies()).removeIncomplete();
    removeUnplannedGroups(plan);
    groups.forgetLeft();
    for (RecoveryPlan.Group group : plan.getGroupsList()) {
      LogPosition from = new LogPosition(group.getTerm(), group.getIndex());
      if (group.getLineage() == states.metadataLineage()) {
        MetadataApplier.keep(rows, from, plan.getMetadata());
      } else {
        var unused = states.open(group.getLineage());
        ShardApplier shard =
            states.components(states.shard(group.getLineage()).orElseThrow()).applier();
        if (!shard.restore().equals(from)) {
          shard.moveTo(from, histories, clock.millis());
        }
      }
      groups.becomeSoleVoter(group.getLineage(), from, self);
    }
    migrations.execute(plan.getMetadata());
    rows.flush();
    // The operator has accepted all losses.
    Completeness.of(files, directory.root()).clearLoss();
    Identity next =
        new Identity(
            identity.clusterId(), identity.nodeId(), plan.getIncarnation(), Identity.FORMAT_MAX);
    directory.replaceIdentity(next);
  }

  /** Removes the shards that a split had not filled yet, or that a merge had emptied. */
  private void removeUnplannedGroups(RecoveryPlan plan) throws IOException {
    var raft = new RaftDirectory(directory.raft(), SessionToken.fingerprint(identity.clusterId()));
    for (long lineage : groups.lineages()) {
      if (plan.getGroupsList().stream().noneMatch(group -> group.getLineage() == lineage)) {
        states.remove(lineage);
        raft.leave(lineage);
      }
    }
  }

  @Override
  public void close() throws IOException {
    try {
      rows.close();
    } finally {
      directory.close();
    }
  }
}
