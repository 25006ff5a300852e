package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.RangeDigest;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.shard.ShardCalls;
import java.util.ArrayList;
import java.util.List;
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
  void withoutRangeLocksOnlyAChangedRangeIsLogged() {
    OneReplica replica = new OneReplica(new NoRangeLocks());
    Command.Builder expectsNoRows = Command.newBuilder();
    expectsNoRows
        .getTransactionBuilder()
        .setPrepare(true)
        .addStepsBuilder()
        .setKeyspaceIncarnation(OneReplica.KEYSPACE)
        .getRangeBuilder()
        .setDigest(new RangeDigest().finish());
    Claim insert = Claim.of(OneReplica.put("k", "new"));

    var unused = OneReplica.write(replica.broken, expectsNoRows.build());
    replica.row("k", "new");
    unused = OneReplica.write(replica.broken, expectsNoRows.build());

    assertEquals(
        List.of(false, true),
        replica.log.commands.stream().map(Claim::of).map(insert::conflictsWith).toList());
  }

  @Test
  void aTornSnapshotHasNeitherWindowsNorDecisions() {
    List<Command> sent = new ArrayList<>();
    ShardCalls calls =
        new TornSnapshots()
            .transactionCalls((shard, command, deadline) -> {
              sent.add(command);
              return new CompletableFuture<>();
            });
    Command.Builder open = Command.newBuilder();
    open.getSnapshotBuilder().getOpenBuilder().setPauseMillis(1);
    open.getSnapshotBuilder().getDecisionsBuilder().addCommitsBuilder();

    var unused = calls.call(1, open.build(), 0);

    assertTrue(sent.get(0).getSnapshot().getOpen().getPivot());
    assertFalse(sent.get(0).getSnapshot().hasDecisions());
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
