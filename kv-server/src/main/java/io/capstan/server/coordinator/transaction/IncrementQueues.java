package io.capstan.server.coordinator.transaction;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Futures;
import io.capstan.server.coordinator.transaction.QueuedBatch.Row;
import io.capstan.server.core.transaction.CombinedPlans;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockWaits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The queues in which batches of increments wait for a transaction on the same rows, and then
 * commit together (protocols/transactions.md R43). A batch whose rows are in no queue starts at
 * once.
 *
 * <p>Thread safety: the monitor guards the queues, and no future completes while it is held. Never
 * blocks.
 */
final class IncrementQueues {
  private final LockWaits waits;
  private final Map<Row, Queue> queues = new HashMap<>();
  private long createdQueues;

  IncrementQueues(LockWaits waits) {
    this.waits = waits;
  }

  /**
   * Commits a batch.
   *
   * @param primaryIsContended true if other transactions lock the batch's rows in its primary.
   *     Otherwise those rows need no intent, so any number of transactions can write them at once.
   */
  CompletionStage<CommandResult> commit(QueuedBatch batch, boolean primaryIsContended) {
    Queue started = enter(batch, primaryIsContended ? batch.rows : batch.preparedRows());
    if (started != null) {
      return batch.commitAlone().whenComplete((result, failure) -> advance(started));
    }
    return batch.await(waits);
  }

  /**
   * Queues a batch behind one of the awaited rows, or returns a new queue whose first transaction
   * it is. The oldest queue takes over the batch's rows, so that overlapping queues merge.
   */
  private synchronized @Nullable Queue enter(QueuedBatch batch, List<Row> awaited) {
    Queue oldest = null;
    for (Row row : awaited) {
      Queue queue = queues.get(row);
      if (queue != null && (oldest == null || queue.number < oldest.number)) {
        oldest = queue;
        batch.contended = row.key();
      }
    }
    if (oldest == null) {
      Queue created = new Queue(createdQueues++);
      claim(created, batch);
      return created;
    }
    oldest.waiting.add(batch);
    claim(oldest, batch);
    return null;
  }

  private void claim(Queue queue, QueuedBatch batch) {
    for (Row row : batch.rows) {
      queues.merge(row, queue, (other, own) -> other.number < own.number ? other : own);
      queue.rows.add(row);
    }
  }

  /** Returns the batches of a queue's next transaction. If there are none, the queue has ended. */
  private synchronized List<QueuedBatch> next(Queue queue) {
    queue.rows.forEach(row -> queues.remove(row, queue));
    queue.rows.clear();
    queue.waiting.removeIf(batch -> batch.taken.isDone());
    queue.waiting.forEach(batch -> claim(queue, batch));
    return queue.take();
  }

  /** Starts a queue's next transaction, once its previous one has an outcome. */
  private void advance(Queue queue) {
    for (List<QueuedBatch> batches = next(queue); !batches.isEmpty(); batches = next(queue)) {
      batches.removeIf(batch -> !batch.taken.complete(true));
      if (!batches.isEmpty() && start(queue, batches)) {
        return;
      }
    }
  }

  /**
   * Starts a transaction that advances the queue when it ends. Returns false if it has ended at
   * once, as on a deposed leader. The caller then advances, which bounds the depth of the stack.
   */
  private boolean start(Queue queue, List<QueuedBatch> batches) {
    CompletionStage<List<CommandResult>> results =
        batches.size() == 1 ? batches.get(0).commitAlone().thenApply(List::of) : combine(batches);
    boolean running = !results.toCompletableFuture().isDone();
    Futures.onCompletion(
        results,
        (each, failure) -> {
          if (running) {
            advance(queue);
          }
          for (int i = 0; i < batches.size(); i++) {
            if (failure != null) {
              batches.get(i).result.completeExceptionally(failure);
            } else {
              batches
                  .get(i)
                  .result
                  .complete(each.isEmpty() ? Optional.empty() : Optional.of(each.get(i)));
            }
          }
        });
    return running;
  }

  /** Commits batches together. Returns their results, or none if nothing was written. */
  private CompletionStage<List<CommandResult>> combine(List<QueuedBatch> batches) {
    Plan plan = CombinedPlans.combine(batches.stream().map(batch -> batch.plan).toList());
    QueuedBatch latest = batches.get(0);
    for (QueuedBatch batch : batches) {
      latest = batch.deadlineNanos - latest.deadlineNanos > 0 ? batch : latest;
    }
    for (QueuedBatch batch : batches) {
      if (batch.deadlineNanos != latest.deadlineNanos) {
        waits.limitWait(batch.result, batch.deadlineNanos);
      }
    }
    return latest
        .commit(plan, Stages.NONE)
        .thenApply(whole -> divide(plan, whole))
        .exceptionallyCompose(failure ->
            Futures.unwrap(failure) instanceof CapstanException error && error.failure().definite()
                ? CompletableFuture.completedStage(List.of())
                : CompletableFuture.failedStage(failure));
  }

  private static List<CommandResult> divide(Plan plan, CommandResult whole) {
    WriteOutcome outcome = whole.outcome();
    if (outcome.getApplied()) {
      return CombinedPlans.divide(plan.identity(), outcome).stream()
          .map(share -> new CommandResult(share, whole.position()))
          .toList();
    }
    boolean unknown = outcome.getErrorValue() != 0 && !Failure.of(outcome.getError()).definite();
    return Collections.nCopies(unknown ? plan.identity().getMembersCount() : 0, whole);
  }

  /** A running transaction, and the batches that wait for it. */
  private static final class Queue {
    final long number;
    final Set<Row> rows = new HashSet<>();

    /** Limited by the node's admission control, and by the timeout of each batch. */
    final Set<QueuedBatch> waiting = new LinkedHashSet<>();

    Queue(long number) {
      this.number = number;
    }

    /** Removes the oldest batch, and those that can join it within the size of one request. */
    List<QueuedBatch> take() {
      List<QueuedBatch> batches = new ArrayList<>();
      int steps = 0;
      for (Iterator<QueuedBatch> rest = waiting.iterator(); rest.hasNext(); ) {
        QueuedBatch batch = rest.next();
        if (batches.isEmpty() || batch.canJoin(batches.get(0))) {
          steps += batch.rows.size();
          if (steps > Limits.BATCH_OPERATIONS_MAX && !batches.isEmpty()) {
            break;
          }
          batches.add(batch);
          rest.remove();
        }
      }
      return batches;
    }
  }
}
