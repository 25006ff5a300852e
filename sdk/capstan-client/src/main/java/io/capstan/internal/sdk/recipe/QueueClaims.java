package io.capstan.internal.sdk.recipe;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.error.Failure;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The combiner of one client's claims on a queue. One round runs at a time: it refreshes the {@link
 * QueueHead}, and claims items for all its workers with one {@link ClaimPlan}. A worker that
 * arrives during a round waits for the next, because the read must start after its call. Every
 * request has the full deadline, however long its workers have waited. Thread-safe.
 */
public final class QueueClaims {
  private static final int WORKERS_PER_CLAIM_MAX = 32;

  private final ClaimLeases leases = new ClaimLeases();
  private final IdleWorkers idle;

  // Confined to the running round.
  private final QueueHead head;
  private int depth = 1;

  // Guarded by this.
  private final List<Worker> waiting = new ArrayList<>();
  private boolean running;

  /** A claim, or else a revision at which no item was free. */
  public record Result(Optional<Claim> claim, long revision) {}

  private record Worker(
      Supplier<CompletionStage<ShardHistory>> shard,
      Duration hidden,
      CompletableFuture<Result> result) {}

  QueueClaims(KeyRange keys) {
    this.head = new QueueHead(keys);
    this.idle = new IdleWorkers(keys);
  }

  public IdleWorkers idle() {
    return idle;
  }

  /** Claims the first free item. If {@code result} is completed elsewhere, the item is returned. */
  public CompletionStage<Result> claim(
      Supplier<CompletionStage<ShardHistory>> shard,
      Duration hidden,
      CompletableFuture<Result> result) {
    Limits.checkTtl(hidden.toMillis()); // or the grant would fail the other workers too
    boolean start;
    synchronized (this) {
      waiting.add(new Worker(shard, hidden, result));
      start = !running;
      running = true;
    }
    if (start) {
      nextRound();
    }
    return result;
  }

  private synchronized List<Worker> unserved() {
    waiting.removeIf(worker -> worker.result().isDone());
    running = !waiting.isEmpty();
    return List.copyOf(waiting);
  }

  private void nextRound() {
    // Rounds that fail at once, as on a closed client, must not deepen the stack.
    for (List<Worker> workers = unserved(); !workers.isEmpty(); workers = unserved()) {
      CompletableFuture<?> round = round(workers);
      if (!round.isDone()) {
        Futures.onCompletion(round, (done, failure) -> nextRound());
        return;
      }
    }
  }

  private CompletableFuture<?> round(List<Worker> workers) {
    return completedFuture(workers.get(0).shard())
        .thenCompose(Supplier::get)
        .thenCompose(shard -> new Round(shard, workers).run())
        .whenComplete((done, failure) -> {
          if (failure != null) {
            workers.forEach(worker -> worker.result().completeExceptionally(failure));
          }
        });
  }

  /** One read and one claim. The workers that it leaves without a result join the next round. */
  private final class Round {
    private final ShardHistory shard;
    private final List<Worker> workers;

    /** The shares of leases that no claim has taken over. */
    private final List<ClaimLeases.Share> unused = new ArrayList<>();

    /** The claims that no worker has taken over. */
    private final Map<Worker, Claim> undelivered = new LinkedHashMap<>();

    Round(ShardHistory shard, List<Worker> workers) {
      this.shard = shard;
      this.workers = workers;
    }

    CompletionStage<Void> run() {
      // Other clients use up about as many items between two rounds as a plan offers.
      CompletionStage<Void> served =
          head.refresh(shard, 2 * candidates()).thenCompose(current -> serve());
      return served
          .handle((done, failure) -> cleanUp())
          .thenCompose(cleaned -> cleaned)
          .thenCompose(cleaned -> served);
    }

    private int candidates() {
      return Math.min(
          ClaimPlan.CANDIDATES_MAX, depth * Math.min(workers.size(), WORKERS_PER_CLAIM_MAX));
    }

    private CompletionStage<Void> serve() {
      int free = head.free().size();
      if (free == 0) {
        Result none = new Result(Optional.empty(), head.revision());
        workers.forEach(worker -> worker.result().complete(none));
        return CompletableFuture.allOf();
      }
      idle.wake(free - workers.size());
      ClaimPlan plan =
          new ClaimPlan(
              head.free().stream().limit(candidates()).toList(),
              Math.min(free, Math.min(workers.size(), WORKERS_PER_CLAIM_MAX)));
      for (Worker worker : workers.subList(0, plan.workers())) {
        unused.add(leases.share(shard, worker.hidden()));
      }
      return all(unused.stream().map(ClaimLeases.Share::id)).thenCompose(granted -> send(plan));
    }

    private CompletionStage<Void> send(ClaimPlan plan) {
      List<Long> ids = unused.stream().map(share -> share.id().join()).toList();
      return RawFailures.unless(
              Failure.LEASE_UNKNOWN, RawFailures.repeatable(shard.transact(plan.transaction(ids))))
          .thenCompose(
              result -> result.isEmpty() ? CompletableFuture.allOf() : claimed(plan, result.get()));
    }

    private CompletionStage<Void> claimed(ClaimPlan plan, HistoryResult result) {
      List<ClaimPlan.Win> wins = plan.wins(result.getTransaction());
      depth = Math.max(depth - 1, plan.depthNeeded(wins));
      for (ClaimPlan.Win win : wins) {
        ByteString item = plan.candidates().get(win.candidate());
        undelivered.put(
            workers.get(win.worker()),
            new Claim(shard, item, win.value(), result.getRevision(), unused.get(win.worker())));
      }
      undelivered.values().forEach(claim -> unused.remove(claim.lease()));
      if (plan.mayHaveSkipped(wins)) {
        return head.refresh(shard, 1)
            .thenRun(() -> deliver(claim -> head.free().lower(claim.item()) == null));
      }
      deliver(claim -> true);
      return CompletableFuture.allOf();
    }

    private void deliver(Predicate<Claim> inOrder) {
      for (Worker worker : workers) {
        Claim claim = undelivered.get(worker);
        if (claim != null
            && inOrder.test(claim)
            && worker.result().complete(new Result(Optional.of(claim), claim.revision()))) {
          undelivered.remove(worker);
        }
      }
    }

    private CompletionStage<Void> cleanUp() {
      unused.forEach(ClaimLeases.Share::release);
      return all(undelivered.values().stream().map(claim -> claim.release().toCompletableFuture()));
    }
  }

  private static CompletionStage<Void> all(Stream<CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }
}
