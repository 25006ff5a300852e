package io.capstan.server.cluster.recovery.online;

import static io.capstan.server.cluster.recovery.online.RecoveryEnvironment.await;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataRecord;
import io.capstan.log.v1.ShardRecoveryPlan;
import io.capstan.log.v1.ShardRecoveryPlan.Restart;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.runtime.Poll;
import io.capstan.server.cluster.recovery.online.Survey.Health;
import io.capstan.server.core.migration.MigrationRun;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.RecoveryTransition;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.v1.Migration;
import io.capstan.v1.RecoveryReport;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver of an online recovery (protocols/recovery.md R27). It keeps nothing on disk: each
 * round derives its work from the survivors and the metadata, so a run may be abandoned at any
 * point. Confined to one thread, which it blocks.
 */
final class RecoveryRun {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveryRun.class);
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(30);
  private static final int ROUNDS_MAX = 30;

  private final RecoveryEnvironment environment;
  private final Survivors survivors;
  private final Poll poll;
  private Survey survey;

  /** Checks that exactly the named nodes are lost, and changes nothing. */
  RecoveryRun(RecoveryEnvironment environment, List<String> lost) {
    this.environment = environment;
    this.survivors = new Survivors(environment, lost);
    this.poll = new Poll(environment.ticker(), Duration.ofMillis(300));
    this.survey = survivors.verify();
  }

  RecoveryReport preview() {
    ClusterState state = survey.newest();
    Set<Integer> broken =
        state.shards().stream()
            .filter(shard -> survey.health(shard) == Health.BROKEN)
            .map(Shard::getId)
            .collect(Collectors.toSet());
    return new RecoveryPlanner(
            state, survey, survivors.lost(), survey.health(state.metadataGroup()) == Health.BROKEN)
        .preview(broken)
        .addAllRebuildingNodes(survey.rebuilding())
        .build();
  }

  RecoveryReport run() {
    LOG.warn("Recovering from the loss of {}", survivors.lost());
    survivors.fence(survey);
    for (int round = 1; ; round++) {
      try {
        Optional<RecoveryReport> report = round();
        if (report.isPresent()) {
          return report.get().toBuilder().addAllRebuildingNodes(survey.rebuilding()).build();
        }
      } catch (CapstanException e) {
        if (e.failure() != Failure.EPOCH_STALE || round == ROUNDS_MAX || !poll.pause()) {
          throw e;
        }
      }
      if (round == ROUNDS_MAX) {
        throw CapstanException.of(Failure.UNAVAILABLE, "groups keep losing their leaders");
      }
    }
  }

  /** Commits or executes one plan, or returns the latest report if there is nothing left to do. */
  private Optional<RecoveryReport> round() {
    Shard group = survey.newest().metadataGroup();
    awaitElections(survey.newest(), List.of(group));
    boolean metadataLost = survey.health(group) != Health.SERVING;
    ClusterState state =
        metadataLost
            ? replayMetadata(group.getLineage())
            : orNextRound(environment.metadata().latest());
    var planner = new RecoveryPlanner(state, survey, survivors.lost(), metadataLost);
    if (!RecoveryTransition.isUnfinished(state.metadata())) {
      awaitElections(state, state.shards());
      Set<Integer> broken = planner.with(survey).broken();
      if (!metadataLost && broken.isEmpty() && planner.newLosses().isEmpty()) {
        return Optional.of(state.metadata().getRecoveryPlan().getReport());
      }
      if (!metadataLost) {
        planner.newLosses().forEach(this::requireFenced);
      }
      commit(planner, plan(planner, broken));
    } else if (metadataLost) {
      commit(planner, planner.resume());
    } else {
      execute(state.metadata().getRecoveryPlan());
    }
    return Optional.empty();
  }

  /**
   * Surveys until the groups with a majority have leaders. A change of voters can leave a majority
   * waiting for a lost node (R16). Such a group is restarted, which loses nothing.
   */
  private void awaitElections(ClusterState state, List<Shard> groups) {
    var unused =
        poll.until(
            ELECTION_TIMEOUT,
            () -> {
              survey = survivors.survey();
              return groups.stream().noneMatch(group -> survey.health(group) == Health.ELECTING);
            });
    for (Shard group : groups) {
      if (survey.health(group) == Health.ELECTING
          && (!survey.hasLostVoter(group) || Thread.currentThread().isInterrupted())) {
        throw CapstanException.of(
            Failure.UNAVAILABLE,
            state.nameOf(group) + " has a majority but no leader; see kv status");
      }
    }
  }

  private ClusterState replayMetadata(long lineage) {
    survivors.seal(List.of(lineage));
    survey = survivors.survey();
    var replay = RecoveryStep.newBuilder().setReplayMetadata(survey.newest().metadata());
    return new ClusterState(survivors.call(survey.host(lineage), replay).getMetadata());
  }

  private ClusterMetadata plan(RecoveryPlanner planner, Set<Integer> broken) {
    planner
        .interrupted(broken)
        .filter(migration -> !broken.contains(migration.getSource()) && !migration.getSwitched())
        .ifPresent(migration -> withdraw(planner.state(), migration));
    Set<Integer> sealed = planner.with(survey).withPartner(broken);
    replayShards(sealed.stream().map(planner::lineage).toList());
    RecoveryPlanner replayed = planner.with(survey);
    if (!replayed.withPartner(sealed).equals(sealed)) {
      throw CapstanException.of(Failure.EPOCH_STALE, "a migrating shard has changed its leader");
    }
    Verdicts verdicts = new TransactionInquiry(environment, survivors, replayed, sealed).run();
    // The steps above can take minutes, in which moves and other changes keep ending epochs.
    RecoveryPlanner current =
        planner.metadataLost()
            ? replayed
            : replayed.rebasedOn(orNextRound(environment.metadata().latest()));
    ClusterMetadata planned = current.plan(sealed, verdicts, environment.clock().millis());
    if (planned.getRecoveryPlan().getSealedCount() > sealed.size()) {
      survivors.seal(planned.getRecoveryPlan().getSealedList()); // the plan creates shards
    }
    return planned;
  }

  /** Throws if a named node has a disk other than the one that this run found silent. */
  private void requireFenced(String disk) {
    if (!survey.isFenced(disk)) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "node %s has returned with another disk; do not name it as lost"
              .formatted(RaftPeerSpec.nodeIdOf(disk)));
    }
  }

  /** Stops an intact source from freezing, so that it can keep serving. */
  private void withdraw(ClusterState state, Migration migration) {
    var step =
        new MigrationRun(MigrationRun.Stage.WITHDRAW, 0, 0)
            .step(migration)
            .setInitial(state.layout().initialSlices(migration.getSource()));
    environment.write(migration.getSource(), Command.newBuilder().setMigration(step));
    survey = survivors.survey();
  }

  private void replayShards(List<Long> lineages) {
    survivors.seal(lineages);
    Survey sealed = survivors.survey();
    survivors.callAll(node ->
        RecoveryStep.newBuilder()
            .setReplay(
                RecoveryStep.Groups.newBuilder()
                    .addAllLineages(
                        lineages.stream()
                            .filter(lineage -> sealed.host(lineage).equals(node))
                            .toList())));
    survey = survivors.survey();
  }

  private void commit(RecoveryPlanner planner, ClusterMetadata planned) {
    if (!planner.metadataLost()) {
      orNextRound(environment.metadata().propose(RecoveryTransition.command(planned)));
      return;
    }
    long lineage = planned.getMetadataGroup().getLineage();
    String host = planned.getMetadataGroup().getReplicas(0);
    LogPosition from = survey.restartPosition(lineage, planner.state());
    // No log holds this plan yet, so the seal of the chosen replica must be the last to go.
    survivors.callAll(
        node -> discard(node.equals(host) ? Map.of() : Map.of(lineage, from.index())));
    survivors.call(
        host,
        RecoveryStep.newBuilder()
            .setRestartMetadata(
                MetadataRecord.newBuilder()
                    .setTerm(from.term())
                    .setIndex(from.index())
                    .setMetadata(planned)));
  }

  private void execute(ShardRecoveryPlan plan) {
    long epoch = plan.getReport().getEpoch();
    var unused =
        poll.until(
            ELECTION_TIMEOUT,
            () ->
                survivors.survey().reports().values().stream()
                    .allMatch(report -> report.getMetadata().getEpoch() >= epoch));
    survivors.callAll(node -> RecoveryStep.newBuilder().setRestart(plan));
    Map<Long, Long> obsolete = new HashMap<>();
    plan.getSealedList().forEach(lineage -> obsolete.put(lineage, Long.MAX_VALUE));
    for (Restart restart : plan.getRestartsList()) {
      // If the chosen node has been lost too, the next plan needs the other replicas.
      if (survey.nodes().contains(restart.getShard().getReplicas(0))) {
        obsolete.put(restart.getShard().getLineage(), restart.getIndex());
      } else {
        obsolete.remove(restart.getShard().getLineage());
      }
    }
    survivors.callAll(node -> discard(obsolete));
    orNextRound(
        environment
            .metadata()
            .propose(MetadataCommand.newBuilder().setFinishRecovery(epoch).build()));
  }

  private static RecoveryStep.Builder discard(Map<Long, Long> restartIndexes) {
    return RecoveryStep.newBuilder()
        .setDiscard(RecoveryStep.Discard.newBuilder().putAllGroups(restartIndexes));
  }

  /** Waits for the metadata group. After any failure, the next round reads the outcome. */
  private static <T> T orNextRound(CompletionStage<T> call) {
    return await(
        call.exceptionally(failure -> {
          throw CapstanException.of(
              Failure.EPOCH_STALE, CapstanException.from(failure).error().getMessage());
        }));
  }
}
