package io.capstan.server.strong.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Plans;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Intents in a replica, together with its other commands and its lock queue. */
class IntentsTest {
  private static final Claim READ = Claim.reading(Replica.KEYSPACE, List.of(Plans.KEY));
  private static final Command PUT = Commands.in(Replica.KEYSPACE, Commands.put("k", "7"));
  private static final long DEADLINE = TimeUnit.MINUTES.toNanos(1);

  private final MemoryRowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);
  private final LockQueue locks = replica.applier.transactions().locks();
  private final FakeTimers time = new FakeTimers();
  private final LockWaits waits = new LockWaits(time, time, Runnable::run);
  private final ManualLog log = new ManualLog();

  @Test
  void aBlockedWriteIsNotRecordedAsItsOutcome() {
    Command put = Commands.by(replica.openSession(), 1, 1, PUT);
    long index = prepare("0+");

    assertTrue(replica.one(put).getConflict());
    assertTrue(
        replica
            .one(Commands.batchIn(Replica.KEYSPACE, Commands.put("j", ""), Commands.delete("k")))
            .getConflict());
    assertTrue(
        replica
            .one(
                Commands.deleteRangeIn(
                    Replica.KEYSPACE, DeleteRange.newBuilder().setStart(Plans.KEY)))
            .getConflict());
    assertTrue(
        replica
            .one(
                Commands.deleteRangeIn(
                    Replica.KEYSPACE, DeleteRange.newBuilder().setEnd(Plans.KEY)))
            .getApplied());
    resolve(index);

    assertEquals("1", replica.get("k"));
    assertTrue(replica.one(put).getApplied());
  }

  @Test
  void aLockBlocksOnlyItsOwnPutOfAPack() {
    long session = replica.openSession();
    Command free =
        Commands.by(session, 1, 1, Commands.in(Replica.KEYSPACE, Commands.put("j", "1")));
    Command pack = Commands.pack(List.of(free, Commands.by(session, 2, 1, PUT)));
    long index = prepare("0+");
    assertTrue(waits.mustWait(locks, pack));
    assertFalse(waits.mustWait(locks, Commands.pack(List.of(free))));

    WriteOutcome first = replica.one(pack);
    assertTrue(first.getParts(0).getApplied());
    assertTrue(first.getParts(1).getConflict());
    resolve(index);

    assertEquals(first.getParts(0), replica.one(pack).getParts(0));
    assertEquals("7", replica.get("k"));
  }

  @Test
  void laterWritesGetHigherVersionsThanACommitFromAnotherShard() {
    resolve(prepare("0+"));

    assertEquals(Commands.version(102, 0), new Replica(store).one(PUT).getVersion());
  }

  @Test
  void aConditionOnAnExpiringRowBlocksReadsBeforeFormat4() {
    replica.one(Commands.in(Replica.KEYSPACE, Commands.withTtl(Commands.put("k", "1"), 10)));
    prepare("0?");

    assertTrue(locks.blocks(READ));
  }

  @Test
  void aRowThatExpiredUnderItsLockStaysExpired() {
    replica.one(Commands.in(Replica.KEYSPACE, Commands.withTtl(Commands.put("k", "1"), 10)));
    long index = prepare("0+");
    replica.apply(Commands.entry(20));

    resolve(index);

    assertNull(replica.get("k"));
    assertEquals(0, replica.digest().rows());
  }

  @ParameterizedTest
  @CsvSource({"true, false, 1", "true, true, 1", "false, false, 2", "false, true, 1"})
  void aRowCommittedAsItExpiresIsDeletedRegardlessOfRestartsFromFormat3(
      boolean format3, boolean restart, int rowsLeft) {
    replica.one(Commands.in(Replica.KEYSPACE, Commands.withTtl(Commands.put("k", "1"), 10)));
    replica.one(Commands.in(Replica.KEYSPACE, Commands.withTtl(Commands.put("later", "1"), 99)));
    var commit = message().setResolve(prepare("0+")).setVersion(Commands.version(100, 5));

    replica.apply(
        Commands.entry(20, Command.newBuilder().setTransaction(commit).build()).toBuilder()
            .setRepeatsExpiry(format3)
            .build());

    assertEquals(rowsLeft, (restart ? new Replica(store) : replica).digest().rows());
  }

  @Test
  void aCommitWritesNothingToADroppedKeyspace() {
    long index = prepare("0+");
    replica.one(Commands.drop(Replica.KEYSPACE));

    resolve(index);

    assertNull(replica.get("k"));
    assertEquals(0, locks.count());
  }

  @Test
  void aShardFreezesWithoutIntentsAndRetiresWithoutCommitRecords() {
    migrate(1, step -> step.setBegin(true));
    migrate(1, step -> step.setActivate(MigrationStep.Activate.getDefaultInstance()));
    migrate(2, step -> step.setThaw(true));
    long index = prepare("0+");
    var decide = message();
    decide.getDecideBuilder().setPrepared(Steps.NONE_YET).addIntentsBuilder().setIndex(index);
    apply(decide);

    assertTrue(migrate(2, step -> step.setFreeze(true)).getConflict());
    resolve(index);
    assertTrue(migrate(2, step -> step.setFreeze(true)).getApplied());
    assertEquals(0, prepare("0+"));
    assertFalse(apply(decide.setAttempt(AttemptId.getDefaultInstance())).getApplied());
    assertTrue(migrate(2, step -> step.setRelease(true)).getConflict());
    apply(message().setCleanUp(true).addForget(message().getAttempt()));
    assertTrue(migrate(2, step -> step.setRelease(true)).getApplied());
  }

  @Test
  void aReadDetectsAnIntentPreparedAndResolvedMeanwhile() {
    long stamp = locks.stamp();
    LockQueue.Ticket read = locks.enter(READ, false);
    assertNull(read.obstacle());

    resolve(prepare("0+"));

    assertFalse(locks.isFreeSince(stamp));
    assertTrue(read.wasOvertaken());
  }

  @Test
  void aResolutionIsDeferredOnlyWhileNobodyWaits() {
    prepare("0+");
    CompletableFuture<Boolean> deferred = locks.whenNeeded(message().getAttempt());
    assertFalse(deferred.isDone());
    locks.flush();
    assertTrue(deferred.isDone());

    try (LockQueue.Ticket waiting = locks.enter(READ, false)) {
      assertTrue(locks.whenNeeded(message().getAttempt()).isDone());
    }
  }

  @Test
  void onlyPreparesQueueBehindOtherRequests() {
    LockQueue.Ticket scan = locks.enter(Claim.ALL_SHARED, false);
    LockQueue.Ticket first = locks.enter(Claim.of(PUT), true);
    LockQueue.Ticket second = locks.enter(Claim.of(PUT), true);

    assertNull(locks.enter(Claim.of(PUT), false).obstacle());
    assertNotNull(first.obstacle());
    scan.close();
    assertNull(first.obstacle());
    assertNotNull(second.obstacle());
    first.close();
    assertNull(second.obstacle());
  }

  @ParameterizedTest
  @CsvSource({"true, 3", "false, 1"})
  void onlyStalePreparesLeaveTheQueueBeforeTheyAreApplied(boolean stale, int expected) {
    Command command =
        Command.newBuilder()
            .setTransaction(message().setPrepare(true).addAllSteps(Plans.of(0, "0+").steps(0)))
            .build();
    LockQueue.Ticket first = locks.enter(Claim.of(command), true);
    for (int i = 0; i < 3; i++) {
      var unused = waits.prepare(log, locks, command, () -> stale, DEADLINE);
    }
    assertEquals(0, log.commands.size());

    first.close();

    assertEquals(expected, log.commands.size());
  }

  @ParameterizedTest
  @CsvSource({"60000, 1000", "400, 300"})
  void aLockWaitTimesOutAfterOneSecondOrThreeQuartersOfTheDeadline(
      long deadlineMillis, long waitMillis) {
    prepare("0+");
    long deadline = TimeUnit.MILLISECONDS.toNanos(deadlineMillis);
    var write = waits.write(log, locks, PUT, deadline).toCompletableFuture();
    var read = waits.read(locks, READ, deadline, () -> "row").toCompletableFuture();

    time.advance(Duration.ofMillis(waitMillis - 1));
    assertFalse(write.isDone() || read.isDone());
    time.advance(Duration.ofMillis(1));

    assertTrue(write.isDone() && read.isDone());
    assertTrue(write.join().outcome().getConflict());
    assertEquals(
        Failure.UNAVAILABLE,
        CapstanException.from(assertThrows(CompletionException.class, read::join)).failure());
    assertEquals(0, log.commands.size());
  }

  @Test
  void releasingALockSubmitsTheWaitingWriteAndCancelsItsTimer() {
    long index = prepare("0+");
    var unused = waits.write(log, locks, PUT, DEADLINE);
    assertEquals(1, time.pending());

    resolve(index);

    assertEquals(1, log.commands.size());
    assertEquals(0, time.pending());
  }

  @Test
  void aDeferredResolutionIsSubmittedAfterTenMilliseconds() {
    Command resolution =
        Command.newBuilder().setTransaction(message().setResolve(prepare("0+"))).build();
    var unused = waits.resolve(log, locks, resolution, DEADLINE);

    time.advance(Duration.ofMillis(9));
    assertEquals(0, log.commands.size());
    time.advance(Duration.ofMillis(1));
    assertEquals(1, log.commands.size());
  }

  private long prepare(String step) {
    return apply(message().setPrepare(true).addAllSteps(Plans.of(0, step).steps(0))).getNumber();
  }

  private void resolve(long index) {
    apply(message().setResolve(index).setVersion(Commands.version(100, 5)));
  }

  private WriteOutcome migrate(long id, UnaryOperator<MigrationStep.Builder> kind) {
    return replica.one(
        Command.newBuilder()
            .setMigration(
                kind.apply(
                    MigrationStep.newBuilder()
                        .setMigration(id)
                        .setAttempt(1)
                        .setSlices(SliceRanges.ALL)))
            .build());
  }

  private WriteOutcome apply(TransactionCommand.Builder message) {
    return replica.one(Command.newBuilder().setTransaction(message).build());
  }

  private static TransactionCommand.Builder message() {
    return TransactionCommand.newBuilder().setAttempt(AttemptId.newBuilder().setNonce(1));
  }
}
