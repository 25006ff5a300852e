package io.capstan.faults;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.Write;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code no-read-validation}, which drops the conditions of transactions before they are
 * logged.
 *
 * <p>Violates serializability: concurrent transactions overwrite each other's updates.
 */
public final class NoReadValidation implements BrokenMode {
  @Override
  public String name() {
    return "no-read-validation";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), new Log(own.log()), own.rows());
  }

  private static final class Log extends ForwardingShardLog {
    Log(ShardLog own) {
      super(own);
    }

    @Override
    public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
      Command.Builder blind = command.toBuilder();
      if (command.hasTransaction()) {
        blind
            .getTransactionBuilder()
            .getStepsBuilderList()
            .forEach(step -> dropCondition(step.getWriteBuilder()));
      }
      return super.write(blind.build(), deadlineNanos);
    }

    private static void dropCondition(Write.Builder write) {
      if (write.hasCheck()) {
        write.setGet(true);
      } else if (write.getCompareAndSet().hasValue()) {
        write.setPut(write.getCompareAndSet().getValue());
      } else if (write.hasCompareAndSet()) {
        write.setDelete(true);
      }
    }
  }
}
