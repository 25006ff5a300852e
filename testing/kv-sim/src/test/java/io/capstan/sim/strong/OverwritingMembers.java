package io.capstan.sim.strong;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionStep;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.concurrent.CompletionStage;

/** A planted bug: each combined batch adds to the stored row, and not to the previous sum. */
final class OverwritingMembers implements Substitutes {
  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
            return super.write(
                command.hasTransaction() ? withoutMembers(command) : command, deadlineNanos);
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }

  private static Command withoutMembers(Command command) {
    Command.Builder broken = command.toBuilder();
    broken
        .getTransactionBuilder()
        .getStepsBuilderList()
        .forEach(TransactionStep.Builder::clearMember);
    return broken.build();
  }
}
