package io.capstan.server.coordinator.transaction;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CompareAndSet;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.shard.ShardCalls;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * A read-only transaction without locks or log entries, which reads each shard twice
 * (protocols/transactions.md R23).
 */
record OptimisticRead(Plan plan, ShardCalls shards, long deadlineNanos) {
  /** Returns the transaction's outcome, or a conflict if rows changed while they were read. */
  CompletionStage<WriteOutcome> run() {
    return round(step -> step)
        .thenCompose(first -> {
          WriteOutcome outcome = combine(first);
          return !outcome.getApplied() || needsOneRound()
              ? CompletableFuture.completedFuture(outcome)
              : round(step -> expecting(step, outcome.getParts(step.getPosition()).getVersion()))
                  .thenApply(second -> areUnchanged(first, second) ? outcome : Steps.CONFLICT);
        });
  }

  /**
   * A single snapshot is self-consistent, and a version that the client names was current before
   * its request.
   */
  private boolean needsOneRound() {
    List<TransactionStep> steps =
        plan.stepsByShard().values().stream().flatMap(List::stream).toList();
    return steps.stream().allMatch(step -> step.getWrite().getCheck().hasVersion())
        || (plan.stepsByShard().size() == 1
            && steps.stream().map(TransactionStep::getKeyspaceIncarnation).distinct().count() == 1);
  }

  private CompletionStage<Map<Integer, WriteOutcome>> round(UnaryOperator<TransactionStep> form) {
    Map<Integer, Command> reads = new TreeMap<>();
    plan.stepsByShard()
        .forEach((shard, steps) ->
            reads.put(
                shard,
                Command.newBuilder()
                    .setTransaction(
                        TransactionCommand.newBuilder()
                            .setRead(true)
                            .addAllSteps(steps.stream().map(form).toList()))
                    .build()));
    return Rounds.send(reads, (shard, read) -> shards.call(shard, read, deadlineNanos));
  }

  private WriteOutcome combine(Map<Integer, WriteOutcome> replies) {
    WriteOutcome whole = Steps.NONE_YET;
    for (var reply : replies.entrySet()) {
      WriteOutcome part = reply.getValue();
      if (!part.getApplied()) {
        return part.getNumber() < 0 ? Steps.CONFLICT : part;
      }
      whole = Steps.merge(whole, plan.steps(reply.getKey()), part);
    }
    return whole;
  }

  private static TransactionStep expecting(TransactionStep step, ByteString version) {
    var check = CompareAndSet.newBuilder();
    return step.toBuilder()
        .setWrite(
            step.getWrite().toBuilder()
                .setCheck(version.isEmpty() ? check.setAbsent(true) : check.setVersion(version)))
        .build();
  }

  private static boolean areUnchanged(
      Map<Integer, WriteOutcome> first, Map<Integer, WriteOutcome> second) {
    return first.entrySet().stream()
        .allMatch(before ->
            isUnchanged(before.getValue(), second.getOrDefault(before.getKey(), Steps.CONFLICT)));
  }

  /** A row that was absent both times may have existed in between, unless nothing was removed. */
  private static boolean isUnchanged(WriteOutcome before, WriteOutcome after) {
    return after.getApplied()
        && (after.getNumber() == before.getNumber()
            || after.getPartsList().stream().noneMatch(part -> part.getVersion().isEmpty()));
  }
}
