package io.capstan.server.coordinator.transaction;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.CopyPage;
import io.capstan.log.v1.LogFloor;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.ShardFences;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.strong.apply.FeedSnapshot;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The execution of the commands of fences and conversions on a shard's leader. All of them may be
 * repeated. Thread-safe.
 */
record ConversionSteps(LockWaits waits, Executor workers) {
  static boolean handles(Command command) {
    return command.hasFenceWrites() || command.hasImportRows() || command.hasCopyRead();
  }

  CompletionStage<WriteOutcome> execute(ShardReplica replica, Command command, long deadlineNanos) {
    if (command.hasCopyRead()) {
      return read(replica, command, deadlineNanos);
    }
    return command.hasFenceWrites()
        ? fence(replica, command, deadlineNanos)
        : store(replica, command, deadlineNanos);
  }

  /** Logs a fence. If intents remain, waits briefly for them, so that the sender need not poll. */
  private CompletionStage<WriteOutcome> fence(
      ShardReplica replica, Command command, long deadlineNanos) {
    Claim closed =
        ShardFences.closedBy(command.getKeyspaceIncarnation(), command.getFenceWrites().getKind());
    return replica
        .log()
        .write(command, deadlineNanos)
        .thenApply(CommandResult::outcome)
        .thenCompose(outcome ->
            outcome.getNumber() == 0
                ? CompletableFuture.completedFuture(outcome)
                : waits
                    .awaitResolved(
                        replica.rows().transactions().locks(),
                        closed,
                        Long.MAX_VALUE,
                        deadlineNanos)
                    .handle((resolved, stillLocked) -> outcome));
  }

  /** Logs rows. The outcome's floor is the index of their entry. */
  private static CompletionStage<WriteOutcome> store(
      ShardReplica replica, Command command, long deadlineNanos) {
    return replica
        .log()
        .write(command, deadlineNanos)
        .thenApply(written ->
            written.outcome().toBuilder()
                .addFloors(
                    LogFloor.newBuilder()
                        .setLineage(replica.shard().getLineage())
                        .setIndex(written.position().index()))
                .build());
  }

  private CompletionStage<WriteOutcome> read(
      ShardReplica replica, Command command, long deadlineNanos) {
    int keyspace = command.getKeyspaceIncarnation();
    Function<FeedSnapshot, CopyPage> page =
        snapshot -> new CopyPages(snapshot, keyspace, command.getCopyRead()).read();
    return replica
        .log()
        .readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos, keyspace)
        .thenApplyAsync(point -> replica.rows().history().readFeed(keyspace, page), workers)
        .thenApply(found -> WriteOutcome.newBuilder().setApplied(true).setCopyPage(found).build());
  }
}
