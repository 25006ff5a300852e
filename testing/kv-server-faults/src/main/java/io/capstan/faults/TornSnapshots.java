package io.capstan.faults;

import io.capstan.log.v1.Command;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;

/**
 * The fault {@code torn-snapshots}, with which a snapshot shows each shard's rows as they were when
 * its view was opened, regardless of later changes and committed intents.
 *
 * <p>Violates atomicity: a scan can return part of a transaction.
 */
public final class TornSnapshots implements BrokenMode {
  @Override
  public String name() {
    return "torn-snapshots";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return LeaderOnlyReads.of(own);
  }

  @Override
  public ShardCalls transactionCalls(ShardCalls own) {
    return (shard, command, deadlineNanos) ->
        own.call(shard, command.hasSnapshot() ? uncoordinated(command) : command, deadlineNanos);
  }

  /** Makes every view a pivot, which has no window. */
  private static Command uncoordinated(Command command) {
    Command.Builder changed = command.toBuilder();
    changed.getSnapshotBuilder().clearDecisions();
    if (command.getSnapshot().hasOpen()) {
      changed.getSnapshotBuilder().getOpenBuilder().clear().setPivot(true);
    }
    return changed.build();
  }
}
