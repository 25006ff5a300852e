package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.shard.ShardCalls;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TransactionFaultsTest {
  private static Command prepare() {
    Command.Builder command = Command.newBuilder();
    TransactionCommand.Builder prepare = command.getTransactionBuilder().setPrepare(true);
    prepare.addStepsBuilder().getWriteBuilder().getCheckBuilder().setAbsent(true);
    prepare
        .addStepsBuilder()
        .getWriteBuilder()
        .getCompareAndSetBuilder()
        .setAbsent(true)
        .setValue(OneReplica.bytes("new"));
    return command.build();
  }

  @Test
  void withoutReadValidationNoConditionIsLogged() {
    OneReplica replica = new OneReplica(new NoReadValidation());
    var unused = OneReplica.write(replica.broken, prepare());
    TransactionCommand logged = replica.log.commands.get(0).getTransaction();
    assertTrue(logged.getSteps(0).getWrite().hasGet());
    assertEquals(OneReplica.bytes("new"), logged.getSteps(1).getWrite().getPut());
  }

  @Test
  void aRefusedPrepareCountsAsAVoteToCommit() {
    ShardCalls calls =
        new CommitBeforePrepares()
            .transactionCalls(
                (shard, command, deadline) -> CompletableFuture.completedFuture(Steps.CONFLICT));
    WriteOutcome vote = calls.call(1, prepare(), 0).toCompletableFuture().join();
    assertTrue(vote.getApplied());
    assertEquals(2, vote.getPartsCount());
  }
}
