package io.capstan.server.cluster.recovery.online;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.ShardRecoveryPlan;
import io.capstan.peer.v1.RecoveryStep.End;
import io.capstan.peer.v1.SurvivingReplica;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.cluster.recovery.RecoveredLayout;
import io.capstan.server.core.migration.Ownership;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.v1.Migration;
import io.capstan.v1.Recovery;
import io.capstan.v1.RecoveryReport;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The decisions of an online recovery (protocols/recovery.md R27). Pure.
 *
 * @param state the latest metadata that survives
 * @param lost the IDs of the lost nodes
 * @param metadataLost true if the metadata group restarts, so that shards may be ahead of the state
 */
record RecoveryPlanner(ClusterState state, Survey survey, Set<String> lost, boolean metadataLost) {
  RecoveryPlanner with(Survey later) {
    return new RecoveryPlanner(state, later, lost, metadataLost);
  }

  /** Adopts a later state, unless its changes could affect the sealed shards or the verdicts. */
  RecoveryPlanner rebasedOn(ClusterState later) {
    boolean unaffected =
        later.nodes().equals(state.nodes())
            && later.migrations().equals(state.migrations())
            && later.metadata().getLastMigration() == state.metadata().getLastMigration()
            && later.metadata().getRecoveryPlan().equals(state.metadata().getRecoveryPlan());
    return unaffected ? new RecoveryPlanner(later, survey, lost, metadataLost) : this;
  }

  long lineage(int shard) {
    return MetadataTransition.shardLineage(state.clusterId(), shard);
  }

  /** Returns the shards that cannot continue as they are, once elections have had time to end. */
  Set<Integer> broken() {
    Set<Integer> shards = new TreeSet<>();
    state.shards().stream()
        .filter(shard -> survey.health(shard) != Survey.Health.SERVING)
        .forEach(shard -> shards.add(shard.getId()));
    survey
        .replicas()
        .filter(
            replica -> replica.hasShard() && (replica.getSealed() || isAheadOfMetadata(replica)))
        .forEach(replica -> shards.add(replica.getShard()));
    return shards;
  }

  private boolean isAheadOfMetadata(SurvivingReplica replica) {
    long known = running().map(Migration::getId).orElse(state.metadata().getLastMigration());
    return metadataLost
        && (replica.getShard() >= state.nextShard()
            || replica.getRecord().getOwnership().getMigration() > known);
  }

  private Optional<Migration> running() {
    return state.migrations().stream().findFirst();
  }

  /** Returns the running migration if one of the shards takes part in it. */
  Optional<Migration> interrupted(Set<Integer> shards) {
    return running()
        .filter(running ->
            shards.contains(running.getSource()) || shards.contains(running.getTarget()));
  }

  /**
   * Adds the other shard of an interrupted migration, unless no step can change its slices any
   * more.
   */
  Set<Integer> withPartner(Set<Integer> broken) {
    Set<Integer> shards = new TreeSet<>(broken);
    interrupted(broken)
        .ifPresent(migration ->
            Stream.of(migration.getSource(), migration.getTarget())
                .filter(shard ->
                    ownership(shard)
                        .filter(own -> Ownership.isSettled(own, migration.getId()))
                        .isEmpty())
                .forEach(shards::add));
    return shards;
  }

  private Optional<OwnershipRecord> ownership(int shard) {
    return survey
        .best(lineage(shard))
        .map(SurvivingReplica::getRecord)
        .map(record ->
            record.hasOwnership()
                ? record.getOwnership()
                : Ownership.initial(state.layout().initialSlices(shard)));
  }

  /** Returns the ends of the replayed shards, and of those that only lost nodes may have known. */
  Map<Integer, End> ends(Set<Integer> sealed) {
    Map<Integer, End> ends = new TreeMap<>();
    for (int i = 0; metadataLost && i < ShardLayout.SHARDS_MAX; i++) {
      ends.put(state.nextShard() + i, End.getDefaultInstance());
    }
    for (int shard : sealed) {
      AppliedRecord record =
          survey.best(lineage(shard)).orElse(SurvivingReplica.getDefaultInstance()).getRecord();
      ends.put(
          shard,
          End.newBuilder()
              .setIndex(record.getIndex())
              .setVersion(record.getIndex() + record.getVersionOffset())
              .build());
    }
    return ends;
  }

  /** Returns the disks of the lost members that the metadata does not record as lost yet. */
  List<String> newLosses() {
    return state.nodes().stream()
        .filter(node -> lost.contains(node.getId()))
        .map(ClusterState::peerId)
        .filter(disk -> !state.lostDisks().contains(disk))
        .toList();
  }

  /** Returns what is known before the shards have been replayed. */
  RecoveryReport.Builder preview(Set<Integer> shards) {
    RecoveryReport.Builder report = RecoveryReport.newBuilder();
    Recovery.Builder summary =
        report
            .getSummaryBuilder()
            .setNode(String.join(",", survey.nodes()))
            .setRestartedMetadata(metadataLost);
    state.nodes().stream()
        .filter(node -> lost.contains(node.getId()))
        .map(ClusterState::peerId)
        .forEach(summary::addLostDisks);
    if (metadataLost) {
      report
          .addGroups(group(state.metadataGroup().getLineage()))
          .setUnknownKeyspaces(LaggingMetadata.unknownKeyspaces(state, survey).size());
    }
    for (Shard shard : state.shards()) {
      if (shards.contains(shard.getId())) {
        report.addGroups(group(shard.getLineage()).setShard(shard.getId()));
        summary.addRestartedShards(shard.getId());
        if (survey.best(shard.getLineage()).isEmpty() && state.layout().isServing(shard)) {
          summary.addLostShards(shard.getId());
        }
      }
    }
    RecoveredPlacement.shrinkSlices(state.metadata().toBuilder(), survey.nodes(), summary);
    state.migrations().stream()
        .skip(interrupted(shards).isPresent() ? 0 : 1)
        .forEach(report::addEndedMigrations);
    return report;
  }

  private RecoveryReport.Group.Builder group(long lineage) {
    var group = RecoveryReport.Group.newBuilder();
    survey
        .best(lineage)
        .ifPresent(best ->
            group
                .setNode(best.getNode())
                .setTerm(Survey.last(best).term())
                .setLastIndex(Survey.last(best).index()));
    return group;
  }

  /**
   * Returns the state with which the metadata restarts if it has an unfinished plan, which it
   * keeps.
   */
  ClusterMetadata resume() {
    // Only a swap needs the time, and no conversion runs while a plan is unfinished.
    return RecoveredPlacement.withMoves(
        state, LaggingMetadata.corrected(state, survey, 0).metadata(), survey, lost);
  }

  /**
   * Returns the next state, with its plan. The best replicas of the sealed shards must have been
   * replayed.
   */
  ClusterMetadata plan(Set<Integer> sealed, Verdicts verdicts, long nowMillis) {
    ClusterState before =
        withIdsTaken(
            metadataLost ? LaggingMetadata.corrected(state, survey, nowMillis) : state, sealed);
    RecoveryReport.Builder report = preview(sealed).setEpoch(before.epoch() + 1);
    report.getSummaryBuilder().setTimeMillis(nowMillis);
    carryOver(report);
    verdicts.addTo(report, before.metadata());
    ShardRecoveryPlan.Builder plan = ShardRecoveryPlan.newBuilder();
    ClusterMetadata.Builder after =
        before.metadata().toBuilder().setMetadataGroup(before.metadataGroup());
    Map<Integer, Integer> copies = Map.of();
    if (state.layout().hasChanged()
        || survey.replicas().anyMatch(replica -> replica.getRecord().hasOwnership())) {
      var layout = new RecoveredLayout(before, ownerships(sealed));
      after = withReplicas(layout.metadata(), before, sealed);
      copies = layout.copies();
      plan.setMigration(after.getLastMigration());
      report.setSummary(layout.correct(report.getSummary()));
    }
    addRestarts(after, sealed, copies, plan);
    plan.getRestartsBuilderList()
        .forEach(restart -> restart.addAllCommits(verdicts.commits(restart.getShard().getId())));
    RecoveredPlacement.shrinkSlices(after, survey.nodes(), Recovery.newBuilder());
    after.addRecoveries(report.getSummary()).setRecoveryPlan(plan.setReport(report));
    return RecoveredPlacement.withMoves(state, after.build(), survey, lost);
  }

  /** A node that has discarded a shard cannot found another with its id. */
  private static ClusterState withIdsTaken(ClusterState state, Set<Integer> sealed) {
    int next = sealed.stream().mapToInt(id -> id + 1).max().orElse(0);
    return next > state.nextShard()
        ? new ClusterState(state.metadata().toBuilder().setNextShard(next).build())
        : state;
  }

  /**
   * Keeps the transactions of a recovery whose nodes are still members: nobody may have seen them.
   */
  private void carryOver(RecoveryReport.Builder report) {
    RecoveryReport earlier = state.metadata().getRecoveryPlan().getReport();
    if (!state.lostMembers().isEmpty()) {
      report.addAllInDoubt(earlier.getInDoubtList()).setUnlisted(earlier.getUnlisted());
    }
  }

  /**
   * Returns each shard's claim to slices. Those of the shards that keep serving outrank all others.
   */
  private Map<Integer, OwnershipRecord> ownerships(Set<Integer> sealed) {
    Map<Integer, OwnershipRecord> records = new TreeMap<>();
    sealed.stream()
        .filter(shard -> !state.isRetired(shard))
        .forEach(shard -> ownership(shard).ifPresent(record -> records.put(shard, record)));
    for (Shard shard : state.shards()) {
      int id = shard.getId();
      if (!sealed.contains(id)) {
        boolean isPartner = interrupted(sealed).isPresent() && interrupted(Set.of(id)).isPresent();
        SliceRange served =
            isPartner ? ownership(id).orElseThrow().getServed() : SliceRanges.of(shard);
        records.put(
            id,
            OwnershipRecord.newBuilder().setServed(served).setMigration(Long.MAX_VALUE).build());
      }
    }
    return records;
  }

  /** Restores the replicas, and a running migration between intact shards, to a new layout. */
  private ClusterMetadata.Builder withReplicas(
      ClusterMetadata layout, ClusterState before, Set<Integer> sealed) {
    ClusterMetadata.Builder after = layout.toBuilder();
    Map<Integer, Shard> shards = new TreeMap<>();
    for (Shard shard : layout.getShardsList()) {
      shards.put(
          shard.getId(),
          SliceRanges.assign(
              before.findGroup(shard.getLineage()).orElse(shard), SliceRanges.of(shard)));
    }
    if (running().isPresent() && interrupted(sealed).isEmpty()) {
      Migration running = before.migrations().get(0);
      after.addMigrations(running);
      Stream.of(running.getSource(), running.getTarget())
          .forEach(id -> shards.put(id, before.shard(id)));
    }
    var remaining = new ClusterState(after.clearShards().addAllShards(shards.values()).build());
    return after
        .clearReports()
        .addAllReports(
            layout.getReportsList().stream()
                .filter(report -> remaining.findGroup(report.getLineage()).isPresent())
                .toList());
  }

  private void addRestarts(
      ClusterMetadata.Builder after,
      Set<Integer> sealed,
      Map<Integer, Integer> copies,
      ShardRecoveryPlan.Builder plan) {
    Set<Integer> closed = new TreeSet<>(sealed);
    for (int i = 0; i < after.getShardsCount(); i++) {
      int id = after.getShards(i).getId();
      if (sealed.contains(id) || id >= state.nextShard()) {
        long source = lineage(copies.getOrDefault(id, id));
        LogPosition from = survey.restartPosition(source, state);
        Shard shard =
            RecoveredPlacement.restart(after, after.getShards(i), survey.host(source), from);
        after.setShards(i, shard);
        var restart =
            plan.addRestartsBuilder().setShard(shard).setTerm(from.term()).setIndex(from.index());
        Optional.ofNullable(copies.get(id)).ifPresent(restart::setCopyOf);
        closed.add(id);
      }
    }
    closed.forEach(id -> plan.addSealed(lineage(id)));
  }
}
