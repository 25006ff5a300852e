package io.capstan.server.coordinator.transaction;

import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockHolders;
import io.capstan.server.strong.request.LockWaits;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** One batch of increments in the {@link IncrementQueues}. */
final class QueuedBatch {
  /** The executor of transactions for one primary. */
  interface Committer {
    CompletionStage<CommandResult> commit(Plan plan, long deadlineNanos, Stages stages);
  }

  /** A row as the coordinator of one primary sees it. */
  record Row(int primary, int shard, Claim.Key key) {}

  final Plan plan;
  final long deadlineNanos;
  final List<Row> rows;

  /** Completes when a transaction takes the batch, and fails if the batch stops waiting first. */
  final CompletableFuture<Boolean> taken = new CompletableFuture<>();

  /** Empty if the batch has not been applied, and must run alone to learn its own outcome. */
  final CompletableFuture<Optional<CommandResult>> result = new CompletableFuture<>();

  /** The key behind which the batch has queued. Confined to the thread that queues it. */
  Claim.@Nullable Key contended;

  private final Stages stages;
  private final Committer committer;

  QueuedBatch(Plan plan, long deadlineNanos, Stages stages, Committer committer) {
    this.plan = plan;
    this.deadlineNanos = deadlineNanos;
    this.stages = stages;
    this.committer = committer;
    this.rows =
        plan.stepsByShard().keySet().stream()
            .flatMap(shard ->
                plan.steps(shard).stream()
                    .map(step -> new Row(plan.primary(), shard, Claim.Key.of(step))))
            .toList();
  }

  /** Returns the rows outside the primary, which an intent always locks. */
  List<Row> preparedRows() {
    return rows.stream().filter(row -> row.shard != row.primary).toList();
  }

  /** Returns true if two batches have the same shards, and the same summary for change feeds. */
  boolean canJoin(QueuedBatch first) {
    return plan.stepsByShard().keySet().equals(first.plan.stepsByShard().keySet())
        && plan.identity().getSummary().equals(first.plan.identity().getSummary());
  }

  /** Waits for the result of a transaction that takes the batch, or else commits it alone. */
  CompletionStage<CommandResult> await(LockWaits waits) {
    return stages.during(
        LockHolders.ofQueue(contended),
        waits
            .awaitTurn(taken, deadlineNanos)
            .thenCompose(inTime -> leave() ? commitAlone() : result.thenCompose(this::orAlone)));
  }

  /** Stops waiting, and returns false if a transaction has taken the batch already. */
  private boolean leave() {
    taken.cancel(false);
    return taken.isCompletedExceptionally();
  }

  private CompletionStage<CommandResult> orAlone(Optional<CommandResult> shared) {
    return shared.map(CompletableFuture::completedStage).orElseGet(this::commitAlone);
  }

  CompletionStage<CommandResult> commitAlone() {
    return commit(plan, stages);
  }

  /** Commits a plan by this batch's deadline. Every failure is reported in the stage. */
  CompletionStage<CommandResult> commit(Plan chosen, Stages recorded) {
    return CompletableFuture.completedFuture(chosen)
        .thenCompose(same -> committer.commit(chosen, deadlineNanos, recorded));
  }
}
