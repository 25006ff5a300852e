package io.capstan.sim.strong;

import io.capstan.log.v1.Command;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.concurrent.CompletionStage;

/**
 * A planted bug: a pack of several puts bypasses the deduplication table. Only a retry shows it.
 */
final class UnrecordedPacks implements Substitutes {
  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
            return super.write(
                command.getPuts().getKeysCount() > 1
                    ? command.toBuilder().clearSession().clearFirstIncomplete().build()
                    : command,
                deadlineNanos);
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }
}
