package io.capstan.server.cluster.recovery.online;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.peer.v1.AttemptTrace;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.peer.v1.RecoveryStep.Inspection;
import io.capstan.peer.v1.SurvivingReplica;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The step of a {@link RecoveryRun} that collects the evidence about transactions. It blocks. */
record TransactionInquiry(
    RecoveryEnvironment environment,
    Survivors survivors,
    RecoveryPlanner planner,
    Set<Integer> sealed) {
  /**
   * Returns the verdicts, and applies the committed intents of the intact shards. Their leaders
   * discard the other intents once the primaries answer again.
   */
  Verdicts run() {
    List<AttemptTrace> affected = inspect(List.of());
    List<AttemptTrace> evidence = new ArrayList<>();
    affected.stream()
        .filter(trace -> trace.getPendingCount() > 0)
        .map(AttemptTrace::getAttempt)
        .distinct()
        .filter(attempt -> isIntact(attempt.getPrimary()))
        .forEach(attempt -> inquire(attempt).ifPresent(evidence::add));
    if (!affected.isEmpty()) {
      evidence.addAll(inspect(affected.stream().map(AttemptTrace::getAttempt).distinct().toList()));
    }
    var verdicts = new Verdicts(evidence, planner.ends(sealed));
    for (Shard shard : planner.state().shards()) {
      int id = shard.getId();
      if (isIntact(id)) {
        verdicts.commits(id).forEach(commit -> write(id, commit));
        verdicts.renewals(id).forEach(renewal -> write(id, renewal));
      }
    }
    return verdicts;
  }

  private void write(int shard, TransactionCommand message) {
    environment.write(shard, Command.newBuilder().setTransaction(message));
  }

  private boolean isIntact(int shard) {
    return !sealed.contains(shard) && planner.state().layout().find(shard) != null;
  }

  private List<AttemptTrace> inspect(List<AttemptId> attempts) {
    Inspection request =
        Inspection.newBuilder().putAllEnds(planner.ends(sealed)).addAllAttempts(attempts).build();
    return survivors
        .callAll(node ->
            RecoveryStep.newBuilder().setInspect(request.toBuilder().addAllCurrent(bestOn(node))))
        .values()
        .stream()
        .flatMap(report -> report.getTracesList().stream())
        .toList();
  }

  private List<Integer> bestOn(String node) {
    Survey survey = planner.survey();
    return survey
        .replicas()
        .filter(replica -> replica.hasShard() && survey.host(replica.getLineage()).equals(node))
        .map(SurvivingReplica::getShard)
        .distinct()
        .toList();
  }

  /** Returns an attempt's commit record, or ensures that it commits no later. */
  private Optional<AttemptTrace> inquire(AttemptId attempt) {
    WriteOutcome outcome =
        environment.write(
            attempt.getPrimary(),
            Command.newBuilder()
                .setTransaction(
                    TransactionCommand.newBuilder().setAttempt(attempt).setInquire(true)));
    if (!outcome.getApplied()) {
      throw CapstanException.of(Failure.EPOCH_STALE, "a transaction is still being decided");
    }
    return outcome.hasCommit()
        ? Optional.of(TransactionSearch.traceOf(outcome.getCommit()))
        : Optional.empty();
  }
}
