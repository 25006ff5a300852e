package io.capstan.server.cluster.recovery.online;

import com.google.common.base.Throwables;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataRecord;
import io.capstan.log.v1.ShardRecoveryPlan;
import io.capstan.log.v1.ShardRecoveryPlan.Restart;
import io.capstan.peer.v1.AttemptTrace;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.peer.v1.SurvivingReplica;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.server.cluster.recovery.MigrationRecovery;
import io.capstan.server.cluster.recovery.OfflineShards;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataApplier;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.StoredKeyspaces;
import io.capstan.server.strong.apply.TransactionRecords;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.storage.LogSegments;
import io.capstan.server.strong.raft.storage.LoneVoter;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.strong.shard.RaftPeers;
import io.capstan.server.strong.shard.ReplicaStates;
import io.capstan.v1.Node;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations of an online recovery on this node's replicas. They change only sealed groups, and
 * are idempotent, even after a crash. Not thread-safe.
 */
public final class SealedGroups {
  private static final Logger LOG = LoggerFactory.getLogger(SealedGroups.class);

  private final Node self;
  private final RaftHost host;
  private final RaftDirectory directory;
  private final ReplicaStates states;
  private final Supplier<RowStore> rows;
  private final LongFunction<CompletionStage<?>> stopServing;
  private final LongSupplier wallMillis;
  private final LoneVoter logs;

  /**
   * Creates an instance. {@code stopServing} ends the client requests of the group with a lineage.
   */
  public SealedGroups(
      Node self,
      RaftHost host,
      ReplicaStates states,
      Supplier<RowStore> rows,
      LongFunction<CompletionStage<?>> stopServing,
      LongSupplier wallMillis) {
    this.self = self;
    this.host = host;
    this.directory = host.directory();
    this.states = states;
    this.rows = rows;
    this.stopServing = stopServing;
    this.wallMillis = wallMillis;
    this.logs = new LoneVoter(directory.root(), directory.clusterFingerprint(), states);
  }

  boolean areAvailable() {
    return host.isServing();
  }

  /** Adds all replicas, open or sealed, to a report. */
  void describe(SurvivorReport.Builder report) throws IOException {
    for (RaftGroup group : host.groups()) {
      report.addReplicas(
          replica(group.lineage())
              .setLeads(group.leads())
              .addAllVoters(group.voters().current())
              .addAllPreviousVoters(group.voters().previous())
              .setApplied(toProto(group.applied()))
              .addTermEnds(toProto(lastEntry(group))));
    }
    for (long lineage : directory.sealed()) {
      LogPosition applied = applied(lineage);
      var replica = replica(lineage).setSealed(true).setApplied(toProto(applied));
      logs.termEnds(lineage, applied).forEach(end -> replica.addTermEnds(toProto(end)));
      report.addReplicas(replica);
    }
    try (RowStore.View view = rows.get().snapshot()) {
      report.addAllStoredKeyspaces(StoredKeyspaces.of(view, RowKey.Kind.ROW));
    }
  }

  private static LogPosition lastEntry(RaftGroup group) {
    try {
      return group.lastEntry();
    } catch (IllegalStateException closed) {
      return group.applied();
    }
  }

  private SurvivingReplica.Builder replica(long lineage) {
    var replica = SurvivingReplica.newBuilder().setNode(self.getId()).setLineage(lineage);
    states.shard(lineage).ifPresent(replica::setShard);
    states
        .shard(lineage)
        .flatMap(new OfflineShards(rows.get())::applied)
        .ifPresent(replica::setRecord);
    return replica;
  }

  private LogPosition applied(long lineage) {
    return states
        .shard(lineage)
        .map(new MigrationRecovery(rows.get())::positionOf)
        .orElseGet(() -> new MetadataApplier(rows.get(), state -> {}).restore());
  }

  private static SurvivingReplica.Position toProto(LogPosition position) {
    return SurvivingReplica.Position.newBuilder()
        .setTerm(position.term())
        .setIndex(position.index())
        .build();
  }

  void seal(List<Long> lineages) throws IOException {
    for (long lineage : lineages) {
      if (lineage != states.metadataLineage() && states.shard(lineage).isEmpty()) {
        throw CapstanException.of(Failure.INVALID_ARGUMENT, "there is no group " + lineage);
      }
    }
    Map<Long, Exception> failures = host.seal(new LinkedHashSet<>(lineages));
    for (long lineage : lineages) {
      if (!failures.containsKey(lineage)) {
        var unused = RecoveryEnvironment.await(stopServing.apply(lineage));
        states.shard(lineage).ifPresent(states::closeRows);
      }
    }
    for (Exception failure : failures.values()) {
      Throwables.throwIfInstanceOf(failure, IOException.class);
      Throwables.throwIfUnchecked(failure);
    }
    rows.get().flush(); // The applied positions are the evidence of what was committed.
  }

  void replay(List<Long> lineages) throws IOException {
    for (long lineage : lineages) {
      requireSealed(lineage);
      var unused = logs.applyAll(lineage);
    }
    rows.get().flush();
  }

  /**
   * Replays the metadata log in memory, and returns the last state if the log passes through the
   * given one. Otherwise the log is behind, or has entries that a later leader has replaced.
   */
  ClusterMetadata replayMetadata(ClusterMetadata known) throws IOException {
    requireSealed(states.metadataLineage());
    ClusterMetadata[] latest = {known};
    boolean[] passed = {false};
    var unused =
        logs.applyAll(
            states.metadataLineage(),
            MetadataApplier.inMemory(
                rows.get(),
                state -> {
                  passed[0] |= state.equals(known);
                  latest[0] = passed[0] ? state : known;
                }));
    return latest[0];
  }

  List<AttemptTrace> inspect(RecoveryStep.Inspection request) throws IOException {
    var search = new TransactionSearch(request);
    for (long lineage : logs.lineages()) {
      Integer shard = states.shard(lineage).orElse(null);
      if (shard != null) {
        // Records come first: one that is missing here was deleted by an entry that is in the log.
        try (RowStore.View view = rows.get().snapshot()) {
          TransactionRecords.read(
              view, new ShardKeys(shard), intent -> search.add(shard, intent), search::add);
        }
        LogSegments.search(
            directory.log(lineage), entry -> search.add(shard, EntryCodec.decode(entry)));
      }
    }
    return search.traces();
  }

  void restartMetadata(MetadataRecord record) throws IOException {
    long lineage = states.metadataLineage();
    requireSealed(lineage);
    var position = new LogPosition(record.getTerm(), record.getIndex());
    MetadataApplier.keep(rows.get(), position, record.getMetadata());
    reopen(lineage, position);
    LOG.warn(
        "The metadata continues from this node alone, in epoch {}",
        record.getMetadata().getEpoch());
  }

  void restart(ClusterState cluster, ShardRecoveryPlan plan) throws IOException {
    List<Restart> due = new ArrayList<>();
    for (Restart restart : plan.getRestartsList()) {
      if (restart.getShard().getReplicas(0).equals(self.getId())
          && isSealedBefore(restart.getShard().getLineage(), restart.getIndex() + 1)) {
        due.add(restart);
      }
    }
    new ShardRestart(rows.get(), cluster, plan, wallMillis.getAsLong()).run(due);
    for (Restart restart : due) {
      reopen(
          restart.getShard().getLineage(), new LogPosition(restart.getTerm(), restart.getIndex()));
      LOG.warn("Shard {} continues from this node alone", restart.getShard().getId());
    }
  }

  private void reopen(long lineage, LogPosition position) throws IOException {
    logs.becomeSoleVoter(lineage, position, RaftPeers.voter(self));
    var unused = host.openToJoin(lineage); // The configuration on disk takes precedence.
  }

  void discard(Map<Long, Long> restartIndexes) throws IOException {
    for (var group : restartIndexes.entrySet()) {
      if (isSealedBefore(group.getKey(), group.getValue())) {
        host.leave(group.getKey());
      }
    }
  }

  /**
   * Returns false for a replica that has outlived a plan, and that a later run has sealed again.
   */
  private boolean isSealedBefore(long lineage, long index) throws IOException {
    return directory.isSealed(lineage) && logs.end(lineage).last().index() < index;
  }

  private void requireSealed(long lineage) throws IOException {
    if (!directory.isSealed(lineage)) {
      throw new IOException("group " + lineage + " is not sealed");
    }
  }
}
