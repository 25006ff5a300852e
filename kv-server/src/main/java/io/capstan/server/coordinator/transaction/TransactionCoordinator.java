package io.capstan.server.coordinator.transaction;

import io.capstan.limits.Limits;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.strong.TransactionRunner;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.CombinedPlans;
import io.capstan.server.core.transaction.CommitRun;
import io.capstan.server.core.transaction.CommitRun.Order;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.log.LogPosition;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Reserve;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * The driver of {@link CommitRun}s up to their outcome, on the leader of their primary.
 * Thread-safe; never blocks.
 */
public final class TransactionCoordinator implements TransactionRunner {
  private final Leaders leaders;
  private final ShardCalls shards;
  private final UnreachableShards unreachable;
  private final RunningAttempts running;
  private final Resolver resolver;
  private final LockWaits waits;
  private final IncrementQueues increments;
  private final Ticker ticker;
  private final AtomicLong nonces;
  private final LongAdder commits = new LongAdder();
  private final LongAdder conflicts = new LongAdder();
  private final LongAdder aborts = new LongAdder();

  /** Creates the coordinator. {@code firstNonce} must be random, to make attempt ids unique. */
  public TransactionCoordinator(
      Leaders leaders,
      ShardCalls shards,
      RunningAttempts running,
      Resolver resolver,
      LockWaits waits,
      Ticker ticker,
      long firstNonce) {
    this.leaders = leaders;
    this.shards = shards;
    this.unreachable = new UnreachableShards(shards);
    this.running = running;
    this.resolver = resolver;
    this.waits = waits;
    this.increments = new IncrementQueues(waits);
    this.ticker = ticker;
    this.nonces = new AtomicLong(firstNonce);
  }

  /** Registers the metrics of transactions. */
  public void watch(Metrics metrics) {
    metrics.count(Metric.TRANSACTION_COMMITS, commits::sum);
    metrics.count(Metric.TRANSACTION_CONFLICTS, conflicts::sum);
    metrics.count(Metric.TRANSACTION_ABORTS, aborts::sum);
    metrics.count(Metric.TRANSACTION_LOCK_WAITS, waits::count);
    metrics.count(Metric.TRANSACTION_RECOVERIES, resolver::recoveries);
    metrics.watch(Metric.TRANSACTION_INTENTS, resolver::intents);
    metrics.count(Metric.TRANSACTION_RESERVATIONS, waits.reservations()::grants);
    metrics.count(Metric.TRANSACTION_EXPIRED_RESERVATIONS, waits.reservations()::expiries);
    metrics.watch(Metric.TRANSACTION_QUEUED_READS, waits.reservations()::waiting);
  }

  @Override
  public CompletionStage<CommandResult> commit(
      Plan plan, ShardReplica primary, long deadlineNanos, Stages stages) {
    return execute(plan, primary, deadlineNanos, stages).thenApply(this::counted);
  }

  @Override
  public CompletionStage<CommandResult> commitCombining(
      Plan plan, ShardReplica primary, long deadlineNanos, Stages stages) {
    if (!CombinedPlans.canCombine(plan) || unreachable.includeAnyOf(plan)) {
      return commit(plan, primary, deadlineNanos, stages);
    }
    leaders.requireLeading(plan.primary());
    QueuedBatch.Committer committer =
        (chosen, deadline, recorded) -> execute(chosen, primary, deadline, recorded);
    LockQueue locks = primary.rows().transactions().locks();
    Claim own = Claim.of(plan.steps(plan.primary()));
    return increments
        .commit(
            new QueuedBatch(plan, deadlineNanos, stages, committer),
            locks.wasLockedRecently(own, primary.log().visibleIndex()))
        .thenApply(this::counted);
  }

  private CompletionStage<CommandResult> execute(
      Plan plan, ShardReplica primary, long deadlineNanos, Stages stages) {
    leaders.requireLeading(plan.primary());
    Execution execution = new Execution(plan, primary, deadlineNanos, stages);
    CompletionStage<WriteOutcome> outcome =
        plan.stepsByShard().size() == 1
            ? execution.decide(plan.asOneCommand())
            : execution.acrossShards();
    return outcome.thenApply(done -> new CommandResult(done, execution.decidedAt));
  }

  private CommandResult counted(CommandResult result) {
    return new CommandResult(countOutcome(result.outcome()), result.position());
  }

  @Override
  public CompletionStage<WriteOutcome> findKey(int shard, Command command, long deadlineNanos) {
    return shards.call(shard, command, deadlineNanos);
  }

  @Override
  public CompletionStage<WriteOutcome> reserve(
      Plan plan, Reserve request, long deadlineNanos, Stages stages) {
    leaders.requireLeading(plan.primary());
    if (request.getCancel()) {
      LockingRead.release(request.getId(), plan.stepsByShard().keySet(), shards, ticker);
      return CompletableFuture.completedFuture(Steps.NONE_YET);
    }
    ShardCalls observed =
        (shard, command, deadline) ->
            unreachable.observe(shard, shards.call(shard, command, deadline, stages));
    long deadline = callDeadline(deadlineNanos);
    return unreachable
        .awaitReachable(plan, deadline)
        .thenCompose(reached ->
            new LockingRead(plan, request, observed, leaders.roundTrips(), ticker).run(deadline));
  }

  /** Leaves time to tell the client that nothing was written. */
  private long callDeadline(long deadlineNanos) {
    long now = ticker.nanos();
    return now + (deadlineNanos - now) / 4 * 3;
  }

  @Override
  public CompletionStage<WriteOutcome> read(Plan plan, ShardReplica primary, long deadlineNanos) {
    leaders.requireLeading(plan.primary());
    Execution execution = new Execution(plan, primary, deadlineNanos, Stages.NONE);
    return new OptimisticRead(plan, limitingRows(Stages.NONE), callDeadline(deadlineNanos))
        .run()
        .thenCompose(execution::retryIfContended)
        .thenApply(this::countOutcome);
  }

  /** Returns calls that fail as soon as their rows together exceed the limit of a response. */
  private ShardCalls limitingRows(Stages stages) {
    AtomicLong bytes = new AtomicLong();
    return (shard, command, deadline) ->
        shards
            .call(shard, command, deadline, stages)
            .thenApply(reply -> {
              reply
                  .getPartsList()
                  .forEach(part ->
                      Limits.checkBatchAnswer(bytes.addAndGet(part.getRow().getValue().size())));
              return reply;
            });
  }

  @Override
  public void countRead(boolean conditionsHeld) {
    (conditionsHeld ? commits : conflicts).increment();
  }

  private WriteOutcome countOutcome(WriteOutcome outcome) {
    if (outcome.getErrorValue() == 0) {
      (outcome.getApplied() ? commits : conflicts).increment();
    }
    return outcome;
  }

  /** The attempts of one request, whose stages run one after another. */
  private final class Execution {
    private final Plan plan;
    private final ShardReplica primary;
    private final long deadlineNanos;
    private final Stages stages;
    private final ShardCalls participants;
    private LogPosition decidedAt = LogPosition.NOTHING;
    private boolean hasWaited;
    private Order retryOrder = Order.BY_ID;

    Execution(Plan plan, ShardReplica primary, long deadlineNanos, Stages stages) {
      this.stages = stages;
      this.participants = limitingRows(stages);
      this.plan = plan;
      this.primary = primary;
      this.deadlineNanos = deadlineNanos;
    }

    CompletionStage<WriteOutcome> acrossShards() {
      long reservation = plan.identity().getReservation();
      waits.reservations().committing(locks(), reservation);
      return new EarlyValidation(shards.timed(stages), waits.timed(stages))
          .failure(plan, primary.rows(), callDeadline(deadlineNanos))
          .thenCompose(failed ->
              failed.isPresent() ? decide(plan.asFailure(failed.get())) : attempt(Order.PARALLEL))
          .whenComplete((outcome, failure) -> {
            if (reservation != 0 && (failure != null || !outcome.getApplied())) {
              LockingRead.release(reservation, plan.stepsByShard().keySet(), shards, ticker);
            }
          });
    }

    private LockQueue locks() {
      return primary.rows().transactions().locks();
    }

    private CompletionStage<WriteOutcome> attempt(Order order) {
      return unreachable
          .awaitReachable(plan, callDeadline(deadlineNanos))
          .thenCompose(reached -> begin(order))
          .thenCompose(this::retryIfContended);
    }

    private CompletionStage<WriteOutcome> begin(Order order) {
      AttemptId id =
          AttemptId.newBuilder()
              .setPrimary(plan.primary())
              .setBegun(Math.max(0, primary.log().visibleIndex()))
              .setNonce(nonces.incrementAndGet())
              .build();
      boolean contended =
          locks().count() > 0 && locks().isContended(Claim.of(plan.steps(plan.primary())));
      CommitRun run = CommitRun.start(id, plan, contended ? Order.BY_ID : order);
      running.add(id);
      return CompletableFuture.completedFuture(run)
          .thenCompose(this::drive)
          .whenComplete((outcome, failure) -> {
            if (failure != null) {
              running.remove(id);
            }
          });
    }

    CompletionStage<WriteOutcome> retryIfContended(WriteOutcome outcome) {
      return outcome.getConflict() && !hasWaited
          ? attempt(retryOrder)
          : CompletableFuture.completedFuture(outcome);
    }

    private CompletionStage<WriteOutcome> drive(CommitRun run) {
      if (!run.hasOutcome()) {
        hasWaited = run.waits();
        retryOrder = run.stage() == CommitRun.Stage.PREPARE ? Order.PRIMARY_LAST : Order.BY_ID;
        return Rounds.send(run.commands(), this::send)
            .thenApply(run::next)
            .thenCompose(this::drive);
      }
      if (run.outcome().getErrorValue() != 0 && run.stage() == CommitRun.Stage.RESOLVE) {
        aborts.increment();
      }
      if (run.stage() == CommitRun.Stage.INQUIRE
          || run.outcome().getCommit().getIntentsCount() > 0) {
        running.remove(run.attempt()); // an inquiry is now needed, or finds the commit record
      }
      Futures.reportFailure(
          resolver.finish(run).whenComplete((done, failure) -> running.remove(run.attempt())));
      return CompletableFuture.completedFuture(run.outcome());
    }

    private CompletionStage<WriteOutcome> send(int shard, Command command) {
      return command.getTransaction().hasDecide()
          ? decide(command)
          : unreachable.observe(
              shard, participants.call(shard, command, callDeadline(deadlineNanos)));
    }

    /** Writes to the local log only, because a decision must not be repeated. */
    CompletionStage<WriteOutcome> decide(Command command) {
      Command.Builder sent = command.toBuilder();
      sent.getTransactionBuilder().addAllForget(resolver.takeForgettable(plan.primary()));
      return waits
          .timed(stages)
          .write(primary.log(), locks(), sent.build(), deadlineNanos)
          .thenApply(written -> {
            decidedAt = written.position();
            if (written.outcome().getConflict()) {
              resolver.forgetLater(sent.getTransaction().getForgetList());
            }
            return written.outcome();
          });
    }
  }
}
