package io.capstan.server.coordinator.strong;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Reserve;
import java.util.concurrent.CompletionStage;

/** The executor of transactions whose primary has a replica on this node. Thread-safe. */
public interface TransactionRunner {
  /**
   * Commits a transaction with writes. Failures have the same meaning as for a write to the log.
   */
  CompletionStage<CommandResult> commit(
      Plan plan, ShardReplica primary, long deadlineNanos, Stages stages);

  /** Like {@link #commit}, but batches of increments on the same rows may commit together. */
  CompletionStage<CommandResult> commitCombining(
      Plan plan, ShardReplica primary, long deadlineNanos, Stages stages);

  /** Sends {@code Command.find_key} to the leader of any shard. */
  CompletionStage<WriteOutcome> findKey(int shard, Command command, long deadlineNanos);

  /** Counts a snapshot read in the metrics of transactions. */
  void countRead(boolean conditionsHeld);

  /** Runs or cancels a locking read. The outcome is as for {@code TransactionCommand.reserve}. */
  CompletionStage<WriteOutcome> reserve(
      Plan plan, Reserve request, long deadlineNanos, Stages stages);

  /** Evaluates a transaction without writes in a cluster that has no snapshot reads yet. */
  CompletionStage<WriteOutcome> read(Plan plan, ShardReplica primary, long deadlineNanos);
}
