package io.capstan.server;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.RecoveryPlan;
import io.capstan.server.files.FileOps;
import io.capstan.server.files.Identity;
import io.capstan.server.files.IdentityException;
import io.capstan.server.files.NodeDirectory;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.LoneSurvivor;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.membership.MetadataApplier;
import io.capstan.server.membership.MetadataCopy;
import io.capstan.server.replication.LogPosition;
import io.capstan.server.replication.quorum.Completeness;
import io.capstan.server.replication.ratis.LogEnd;
import io.capstan.server.replication.ratis.LoneVoter;
import io.capstan.server.replication.ratis.RaftPeerSpec;
import io.capstan.server.replication.rows.ShardApplier;
import io.capstan.server.storage.RocksOptions;
import io.capstan.server.storage.RocksRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Makes a cluster of one node of the directory of a node that does not run, when so many others are
 * lost for good that nobody can lead any more. Whatever this node's Raft logs have counts as
 * committed from then on; what only the others had is lost.
 *
 * <p>Crash safety: once it has begun, the directory can be used for nothing else until {@link #run}
 * has ended. Run again, it goes on.
 *
 * <p>Not for use by several threads.
 */
public final class NodeRecovery implements AutoCloseable {
  private final FileOps files;
  private final NodeDirectory directory;
  private final Identity identity;
  private final RowStore rows;
  private final MembershipView view = new MembershipView();
  private final ReplicaStates states;
  private final LoneVoter groups;

  /**
   * Opens the directory of a node.
   *
   * @throws IdentityException when it is none, or is in use
   * @throws io.capstan.server.storage.StoreException when the rows cannot be opened
   */
  public NodeRecovery(FileOps files, Path root, long pid) throws IOException {
    this.files = files;
    this.identity = NodeDirectory.identity(files, root);
    this.directory =
        NodeDirectory.open(
            files, root, identity.clusterId(), identity.nodeId(), () -> identity, pid);
    this.rows = open(directory);
    this.states =
        new ReplicaStates(
            identity.clusterId(),
            () -> rows,
            new ShardCopies(files, directory.copies()),
            new MetadataCopy(files, directory.metadataCopy()),
            shard -> {},
            view,
            () -> false,
            Runnable::run);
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

  /** The node. */
  public Identity identity() {
    return identity;
  }

  /** The cluster as the node knew it; one that was never formed has no id. */
  public ClusterState cluster() {
    return view.get();
  }

  /** Whether an earlier run has begun, and was interrupted. */
  public boolean hasBegun() throws IOException {
    return files.read(directory.recovery()).isPresent();
  }

  /** What the node has no replica of. */
  public Recovery losses(InstantSource clock) {
    return LoneSurvivor.losses(view.get(), identity.nodeId(), clock.millis());
  }

  /** Where the log of each STRONG shard ends here. */
  public Map<Integer, LogEnd> logEnds() throws IOException {
    Map<Integer, LogEnd> ends = new TreeMap<>();
    List<Long> here = groups.lineages();
    for (Shard shard : view.get().shards()) {
      if (here.contains(shard.getLineage())) {
        ends.put(shard.getId(), groups.end(shard.getLineage()));
      }
    }
    return ends;
  }

  /**
   * Makes the cluster.
   *
   * @return the state that it begins with
   */
  public ClusterMetadata run(InstantSource clock, RandomGenerator random) throws IOException {
    byte[] written = files.read(directory.recovery()).orElse(new byte[0]);
    RecoveryPlan plan = RecoveryPlan.parseFrom(written);
    if (plan.getIncarnation().isEmpty()) {
      files.writeAtomically(directory.recovery(), new byte[0]); // from now on it has to end
      plan = plan(clock, random);
      files.writeAtomically(directory.recovery(), plan.toByteArray());
    }
    carryOut(plan, clock);
    files.delete(directory.recovery());
    return plan.getMetadata();
  }

  /** Applies what the logs have, and writes down where each of them is to go on. */
  private RecoveryPlan plan(InstantSource clock, RandomGenerator random) throws IOException {
    RecoveryPlan.Builder plan = RecoveryPlan.newBuilder();
    LogPosition metadata = LogPosition.NOTHING;
    for (long lineage : groups.lineages()) {
      LogPosition last = groups.applyAll(lineage);
      if (lineage == states.metadataLineage()) {
        metadata = last;
      } else {
        plan.addGroups(group(lineage, last));
      }
    }
    plan.addGroups(group(states.metadataLineage(), metadata));
    for (Shard shard : view.get().shards()) {
      if (plan.getGroupsList().stream()
          .noneMatch(each -> each.getLineage() == shard.getLineage())) {
        plan.addGroups(group(shard.getLineage(), LogPosition.NOTHING)); // its rows are lost
      }
    }
    rows.flush(); // before the plan counts: the logs go by it
    Identity next = Identity.create(identity.clusterId(), identity.nodeId(), random);
    return plan.setIncarnation(next.incarnation())
        .setMetadata(LoneSurvivor.state(view.get(), losses(clock), next.incarnation()))
        .build();
  }

  private static RecoveryPlan.Group group(long lineage, LogPosition last) {
    LogPosition from = LoneVoter.behind(last);
    return RecoveryPlan.Group.newBuilder()
        .setLineage(lineage)
        .setTerm(from.term())
        .setIndex(from.index())
        .build();
  }

  private void carryOut(RecoveryPlan plan, InstantSource clock) throws IOException {
    List<Integer> histories =
        plan.getMetadata().getKeyspacesList().stream()
            .filter(Keyspace::hasHistory)
            .map(Keyspace::getIncarnation)
            .toList();
    var node = plan.getMetadata().getNodes(0);
    RaftPeerSpec self = LocalShards.voter(node);
    groups.forgetLeft();
    for (RecoveryPlan.Group group : plan.getGroupsList()) {
      LogPosition from = new LogPosition(group.getTerm(), group.getIndex());
      if (group.getLineage() == states.metadataLineage()) {
        MetadataApplier.keep(rows, from, plan.getMetadata());
      } else {
        var unused = states.open(group.getLineage());
        ShardApplier shard = states.parts(states.shard(group.getLineage()).orElseThrow()).applier();
        if (!shard.restore().equals(from)) {
          shard.moveTo(from, histories, clock.millis());
        }
      }
      groups.goOnAlone(group.getLineage(), from, self);
    }
    // The operator has accepted all losses.
    Completeness.of(files, directory.root()).regained();
    Identity next =
        new Identity(
            identity.clusterId(), identity.nodeId(), plan.getIncarnation(), Identity.FORMAT_MAX);
    directory.replaceIdentity(next);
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
