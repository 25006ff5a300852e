package io.capstan.server.cluster.recovery.online;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.peer.v1.AttemptTrace;
import io.capstan.peer.v1.RecoveryStep.End;
import io.capstan.peer.v1.RecoveryStep.Inspection;
import io.capstan.v1.Keyspace;
import io.capstan.v1.RecoveryReport;
import io.capstan.version.LogVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Searches for one attempt. Shard 1 is sealed at index 10, and shards 0 and 2 are intact. */
class VerdictsTest {
  private static final Map<Integer, End> ENDS =
      Map.of(1, End.newBuilder().setIndex(10).setVersion(10).build());

  private final List<Consumer<TransactionSearch>> evidence = new ArrayList<>();
  private AttemptId attempt = AttemptId.newBuilder().setPrimary(1).setBegun(3).build();

  @Test
  void anIntentWithoutProofIsDiscardedAndListedWithItsKeys() {
    intent(0, 5);

    assertEquals(List.of(), verdicts().commits(0));
    assertFalse(report().getInDoubt(0).getCommitted());
    assertEquals("key0", report().getInDoubt(0).getKeys(0).getKey().toStringUtf8());
  }

  /** Case (b) of the example at {@code Verdicts.isDuplicate}. */
  @Test
  void anotherShardsResolveProvesACommitThatThePrimaryLost() {
    intent(0, 5);
    log(2, resolve(8, 11).setTimeMillis(77));

    assertEquals(List.of(resolve(5, 11).setTimeMillis(77).build()), verdicts().commits(0));
    assertEquals(List.of(1), report().getInDoubt(0).getShardsList());
  }

  @Test
  void aDecisionThatSurvivedIsNotInDoubt() {
    log(2, resolve(8, 10));

    assertEquals(RecoveryReport.getDefaultInstance(), report());
  }

  @Test
  void aForgetProvesTheCommitOfALaggingReplicasIntentButADecideDoesNot() {
    attempt = attempt.toBuilder().setPrimary(0).build();
    intent(1, 9);
    log(0, decide(9));
    assertEquals(List.of(), verdicts().commits(1));

    log(0, TransactionCommand.newBuilder().addForget(attempt));
    assertEquals(9, verdicts().commits(1).get(0).getResolve());
    assertEquals(RecoveryReport.newBuilder().setCompleted(1).build(), report());
  }

  @Test
  void aCommitWhoseIntentWasLostIsListed() {
    attempt = attempt.toBuilder().setPrimary(0).build();
    log(0, decide(11));
    assertEquals(0, report().getInDoubtCount());

    log(0, TransactionCommand.newBuilder().addForget(attempt));
    assertTrue(report().getInDoubt(0).getCommitted());
  }

  /** Cases (c) and (d) of the example at {@code Verdicts.isDuplicate}. */
  @Test
  void afterAForgetOnlyTheIntentOfASealedShardIsApplied() {
    attempt = attempt.toBuilder().setPrimary(0).build();
    log(0, TransactionCommand.newBuilder().addForget(attempt));
    intent(2, 7);
    intent(1, 9);

    assertEquals(List.of(), verdicts().commits(2));
    assertEquals(9, verdicts().commits(1).get(0).getResolve());
  }

  /** Case (a) of the example at {@code Verdicts.isDuplicate}. */
  @Test
  void aDuplicateIntentIsNotAppliedAgain() {
    log(0, resolve(4, 9));
    intent(0, 6);

    assertEquals(List.of(), verdicts().commits(0));
  }

  private void intent(int shard, long index) {
    var lock =
        Intent.Lock.newBuilder().setKey(ByteString.copyFromUtf8("key" + shard)).setDelete(true);
    evidence.add(search ->
        search.add(
            shard, Intent.newBuilder().setAttempt(attempt).setIndex(index).addLocks(lock).build()));
  }

  private void log(int shard, TransactionCommand.Builder message) {
    evidence.add(search ->
        search.add(
            shard,
            ShardEntry.newBuilder()
                .addCommands(Command.newBuilder().setTransaction(message))
                .build()));
  }

  private TransactionCommand.Builder resolve(long index, long version) {
    return TransactionCommand.newBuilder()
        .setAttempt(attempt)
        .setResolve(index)
        .setVersion(ByteString.copyFrom(new LogVersion(version, 0).toBytes()));
  }

  private TransactionCommand.Builder decide(long intentIndex) {
    var message = TransactionCommand.newBuilder().setAttempt(attempt);
    message.getDecideBuilder().addIntentsBuilder().setShard(1).setIndex(intentIndex);
    return message;
  }

  private Verdicts verdicts() {
    return new Verdicts(
        search(search(List.of()).stream().map(AttemptTrace::getAttempt).toList()), ENDS);
  }

  private List<AttemptTrace> search(List<AttemptId> attempts) {
    var search =
        new TransactionSearch(
            Inspection.newBuilder()
                .putAllEnds(ENDS)
                .addAllCurrent(List.of(0, 1, 2))
                .addAllAttempts(attempts)
                .build());
    evidence.forEach(each -> each.accept(search));
    return search.traces();
  }

  private RecoveryReport report() {
    var report = RecoveryReport.newBuilder();
    verdicts()
        .addTo(
            report,
            ClusterMetadata.newBuilder()
                .addKeyspaces(Keyspace.newBuilder().setName("strong"))
                .build());
    return report.build();
  }
}
