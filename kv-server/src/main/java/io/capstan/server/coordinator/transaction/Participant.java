package io.capstan.server.coordinator.transaction;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The execution of internal commands on this node's replicas. Thread-safe. */
public final class Participant implements ShardCalls {
  /**
   * The vote on a repeated prepare. Unlike a conflict, it makes the coordinator release the intent.
   */
  private static final WriteOutcome DUPLICATE = Steps.CONFLICT.toBuilder().clearConflict().build();

  private final IntFunction<@Nullable ShardReplica> replicas;
  private final Leaders leaders;
  private final RunningAttempts running;
  private final LockWaits waits;
  private final DiskGuard disk;
  private final InstantSource clock;
  private final Executor workers;
  private final BackupPauses pauses;
  private final Map<Preparation, CompletionStage<?>> preparing = new ConcurrentHashMap<>();

  private record Preparation(int shard, AttemptId attempt) {
    static Preparation of(ShardReplica replica, Command command) {
      return new Preparation(replica.shard().getId(), command.getTransaction().getAttempt());
    }
  }

  /** Creates the participant. {@code replicas} returns null for a shard not open on this node. */
  public Participant(
      IntFunction<@Nullable ShardReplica> replicas,
      Leaders leaders,
      RunningAttempts running,
      LockWaits waits,
      DiskGuard disk,
      InstantSource clock,
      Timers timers,
      Executor workers) {
    this.replicas = replicas;
    this.leaders = leaders;
    this.running = running;
    this.waits = waits;
    this.disk = disk;
    this.clock = clock;
    this.workers = workers;
    this.pauses = new BackupPauses(waits, timers);
  }

  @Override
  public CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos) {
    return call(shard, command, deadlineNanos, Stages.NONE);
  }

  @Override
  public CompletionStage<WriteOutcome> call(
      int shard, Command command, long deadlineNanos, Stages stages) {
    ShardReplica replica = replicas.apply(shard);
    if (replica == null) {
      throw CapstanException.of(Failure.NOT_A_REPLICA, "the shard is not open on the node");
    }
    leaders.requireLeading(shard);
    if (grows(command) && !disk.admitsWrite()) {
      throw CapstanException.of(Failure.DISK_FULL, disk.refusal());
    }
    if (ConversionSteps.handles(command)) {
      return new ConversionSteps(waits, workers).execute(replica, command, deadlineNanos);
    }
    if (command.hasFindKey()) {
      return afterLeadershipCheck(
          replica,
          deadlineNanos,
          QueueLimit.NO_KEYSPACE,
          term -> CompletableFuture.completedFuture(KeyRecords.find(replica.rows(), command)));
    }
    if (command.hasDropKeyspace()) {
      return fence(replica, command, deadlineNanos);
    }
    TransactionCommand message = command.getTransaction();
    if (message.hasInquire() && running.contains(message.getAttempt())) {
      return CompletableFuture.completedFuture(
          Steps.CONFLICT); // not applied, so a later sweep asks again
    }
    return switch (message.getKindCase()) {
      case PREPARE -> prepare(replica, command, deadlineNanos, stages);
      case RESOLVE ->
          stages.during(replica.log().writeWait(), resolve(replica, command, deadlineNanos));
      case RESERVE ->
          new ReservedRows(leaders, waits.timed(stages), clock, workers)
              .reserve(replica, command, deadlineNanos)
              .thenApply(outcome -> withFloors(replica, outcome));
      case UNRESERVE -> {
        waits
            .reservations()
            .release(replica.rows().transactions().locks(), command.getReservation());
        yield CompletableFuture.completedFuture(Steps.NONE_YET);
      }
      case READ ->
          afterLeadershipCheck(
              replica,
              deadlineNanos,
              QueueLimit.keyspaceOf(command),
              term -> read(replica, command, term, deadlineNanos));
      case PAUSE ->
          afterLeadershipCheck(
              replica,
              deadlineNanos,
              QueueLimit.NO_KEYSPACE,
              term -> pauses.apply(replica, message.getPause(), deadlineNanos));
      default ->
          replica
              .log()
              .write(requireRepeatable(command), deadlineNanos)
              .thenApply(CommandResult::outcome);
    };
  }

  /** Drops a keyspace, and waits for its intents, whose primaries could otherwise still commit. */
  private CompletionStage<WriteOutcome> fence(
      ShardReplica replica, Command drop, long deadlineNanos) {
    LockQueue locks = replica.rows().transactions().locks();
    Claim all =
        Claim.range(
            drop.getKeyspaceIncarnation(),
            ByteString.EMPTY,
            ByteString.EMPTY,
            ByteString.EMPTY,
            true);
    return replica
        .log()
        .write(drop, deadlineNanos)
        .thenCompose(dropped ->
            waits
                .awaitResolved(locks, all, Long.MAX_VALUE, deadlineNanos)
                .thenApply(resolved -> dropped.outcome()));
  }

  private static boolean grows(Command command) {
    return command.getMigration().hasChunk()
        || command.getImportRows().getRowsCount() > 0
        || command.getTransaction().getStepsList().stream()
            .anyMatch(step ->
                Steps.writes(step)
                    && !step.getWrite().hasDelete()
                    && !step.getWrite().getCompareAndSet().hasDelete());
  }

  private static Command requireRepeatable(Command command) {
    TransactionCommand message = command.getTransaction();
    if (message.hasInquire()
        || message.hasCleanUp()
        || command.hasAdoptSession()
        || command.hasConfigureFeed()
        || command.hasConfigureIndexes()
        || command.getLoad().hasBegin()
        || command.getLoad().hasEnd()
        || command.getMigration().getKindCase() != MigrationStep.KindCase.KIND_NOT_SET) {
      return command;
    }
    throw CapstanException.of(
        Failure.OPERATION_UNSUPPORTED, "the command is not part of a migration or transaction");
  }

  private CompletionStage<WriteOutcome> afterLeadershipCheck(
      ShardReplica replica,
      long deadlineNanos,
      int keyspace,
      LongFunction<CompletionStage<WriteOutcome>> read) {
    return replica
        .log()
        .readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos, keyspace)
        .thenComposeAsync(point -> read.apply(point.term()), Flushes.hereOr(workers));
  }

  private CompletionStage<WriteOutcome> read(
      ShardReplica replica, Command command, long term, long deadlineNanos) {
    StepReads rows = new StepReads(replica.rows(), command.getTransaction().getStepsList());
    return waits
        .read(
            replica.rows().transactions().locks(),
            Claim.of(command),
            deadlineNanos,
            () -> rows.withoutLocks(clock.millis()))
        .thenApply(outcome -> {
          if (replica.rows().transactions().readViews().isPast(term)) {
            throw StrongReads.leaderChanged(replica.shard().getId());
          }
          return withFloors(replica, outcome);
        });
  }

  private CompletionStage<WriteOutcome> prepare(
      ShardReplica replica, Command command, long deadlineNanos, Stages stages) {
    TransactionCommand message = command.getTransaction();
    LockQueue locks = replica.rows().transactions().locks();
    Preparation preparation = Preparation.of(replica, command);
    // A duplicate that queued behind its original would lock the keys again after the resolution.
    if (preparing.containsKey(preparation) || locks.has(message.getAttempt())) {
      return CompletableFuture.completedFuture(DUPLICATE);
    }
    StepReads rows = new StepReads(replica.rows(), message.getStepsList());
    CompletionStage<WriteOutcome> vote =
        waits
            .timed(stages)
            .prepare(replica.log(), locks, command, rows::wouldFail, deadlineNanos)
            .thenApply(CommandResult::outcome)
            .thenApply(outcome ->
                outcome.getConflict() && locks.has(message.getAttempt()) ? DUPLICATE : outcome);
    track(preparation, vote);
    if (message.getStepsList().stream().anyMatch(step -> step.getWrite().hasGet())) {
      vote = vote.thenApplyAsync(rows::underLocks, workers);
    }
    return vote.thenApply(outcome -> withFloors(replica, outcome));
  }

  private void track(Preparation preparation, CompletionStage<?> vote) {
    preparing.put(preparation, vote);
    Futures.onCompletion(vote, (outcome, failure) -> preparing.remove(preparation, vote));
  }

  /**
   * Resolves an intent. An abort after a timeout waits for its prepare, which would otherwise lock
   * its keys until recovery.
   */
  private CompletionStage<WriteOutcome> resolve(
      ShardReplica replica, Command command, long deadlineNanos) {
    LockQueue locks = replica.rows().transactions().locks();
    Preparation preparation = Preparation.of(replica, command);
    CompletionStage<?> vote = preparing.get(preparation);
    CompletionStage<?> prepared =
        vote == null || locks.has(preparation.attempt())
            ? CompletableFuture.completedFuture(true)
            : vote.handle((outcome, failure) -> true);
    return prepared
        .thenCompose(done -> waits.resolve(replica.log(), locks, command, deadlineNanos))
        .thenApply(CommandResult::outcome);
  }

  /** Adds the log indexes that a session has observed through the outcome. */
  private static WriteOutcome withFloors(ShardReplica replica, WriteOutcome outcome) {
    OwnershipRecord ownership = replica.rows().ownership();
    WriteOutcome.Builder observed =
        outcome.toBuilder().addAllFloors(ownership == null ? List.of() : ownership.getFloorsList());
    long index = replica.log().visibleIndex();
    if (index > 0) {
      observed.addFloorsBuilder().setLineage(replica.shard().getLineage()).setIndex(index);
    }
    return observed.build();
  }
}
