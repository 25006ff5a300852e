package io.capstan.faults;

import io.capstan.log.v1.Command;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;

/**
 * The fault {@code queries-ignore-intents}, with which the snapshot of an index query reads only
 * the stored entries. Gets and scans still see the committed intents.
 *
 * <p>Violates atomicity and linearizability: a STRONG query can miss a committed transaction, or
 * the part of it that a shard has not resolved yet.
 */
public final class QueriesIgnoreIntents implements BrokenMode {
  @Override
  public String name() {
    return "queries-ignore-intents";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return LeaderOnlyReads.of(own);
  }

  @Override
  public ShardCalls transactionCalls(ShardCalls own) {
    return (shard, command, deadlineNanos) ->
        own.call(
            shard,
            command.getSnapshot().getScan().hasQuery() ? withoutDecisions(command) : command,
            deadlineNanos);
  }

  private static Command withoutDecisions(Command command) {
    Command.Builder changed = command.toBuilder();
    changed.getSnapshotBuilder().clearDecisions();
    return changed.build();
  }
}
