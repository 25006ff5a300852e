package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.version.LogVersion;
import java.util.Collections;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code commit-before-prepares}, with which a coordinator commits although a shard has
 * not prepared its writes.
 *
 * <p>Violates atomicity: the writes in that shard are lost, and the others take effect.
 */
public final class CommitBeforePrepares implements BrokenMode {
  @Override
  public String name() {
    return "commit-before-prepares";
  }

  @Override
  public ShardCalls transactionCalls(ShardCalls own) {
    return (shard, command, deadlineNanos) -> {
      TransactionCommand message = command.getTransaction();
      CompletionStage<WriteOutcome> reply = own.call(shard, command, deadlineNanos);
      return message.hasPrepare() && Steps.anyWrites(message.getStepsList())
          ? reply.handle(
              (vote, failure) -> failure == null && vote.getApplied() ? vote : forgedVote(message))
          : reply;
    };
  }

  private static WriteOutcome forgedVote(TransactionCommand prepare) {
    WriteOutcome step =
        WriteOutcome.newBuilder()
            .setApplied(true)
            .setVersion(ByteString.copyFrom(new LogVersion(1, 0).toBytes()))
            .build();
    return WriteOutcome.newBuilder()
        .setApplied(true)
        .addAllParts(Collections.nCopies(prepare.getStepsCount(), step))
        .build();
  }
}
