package io.capstan.server.strong.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.protocol.StageText;
import io.capstan.runtime.RoundTrips;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Plans;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockHolders;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.request.Reservations.Grant;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Handovers and reservations on one key (protocols/transactions.md R26). */
class LockWaitsTest {
  private static final long DEADLINE = Duration.ofMinutes(1).toNanos();
  private static final Duration LEASE = Duration.ofMillis(250);
  private static final Command WRITE = Plans.of(0, "0+").asOneCommand();
  private static final Command PREPARE = command(on("0+").setPrepare(true));
  private static final Command RESOLVE =
      command(TransactionCommand.newBuilder().setAttempt(attempt(1)).setResolve(0));

  private final FakeTimers time = new FakeTimers();
  private final RoundTrips roundTrips = new RoundTrips();
  private final LockWaits waits = new LockWaits(time, time, Runnable::run, roundTrips);
  private final LockQueue locks = new LockQueue();
  private final ManualLog log = new ManualLog();

  @Test
  void waitingWritesAndThenOnePrepareFollowAnUnappliedResolution() {
    lock(1, false);
    var unused =
        List.of(submit(PREPARE), submit(PREPARE), submit(WRITE), submit(WRITE), submit(RESOLVE));

    assertEquals(List.of(RESOLVE, WRITE, WRITE, PREPARE), log.commands);
  }

  @Test
  void aTimedWriteNamesTheKeyAndTheTransactionThatHeldIt() {
    var intent = Intent.newBuilder().setAttempt(attempt(0xab)).setIndex(1).setTimeMillis(1000);
    intent
        .addLocksBuilder()
        .setKeyspaceIncarnation(WRITE.getKeyspaceIncarnation())
        .setKey(Plans.KEY)
        .setExclusive(true);
    locks.update(Map.of(attempt(0xab), Optional.of(intent.build())), () -> {});
    var holders = new LockHolders(shard -> "n2", () -> Instant.ofEpochMilli(1050));
    long start = time.nanos();
    Stages stages = new Stages(time, start, true);

    var unused =
        new LockWaits(time, time, Runnable::run, roundTrips, holders)
            .timed(stages)
            .write(log, locks, WRITE, DEADLINE);
    time.advance(Duration.ofMillis(300));
    unlock(0xab);
    time.advance(Duration.ofMillis(2));

    Breakdown spent = stages.breakdown(start, time.nanos());
    assertEquals(
        "lock wait 300.0 ms (transaction 000000ab via n2, held 350 ms), queue 2.0 ms",
        StageText.of(spent.stages()));
    assertEquals(new Breakdown.Row(WRITE.getKeyspaceIncarnation(), Plans.KEY), spent.contended());
  }

  @Test
  void aPrepareBehindAnotherNamesTheirCommonKey() {
    var first = submit(PREPARE);
    long start = time.nanos();
    Stages stages = new Stages(time, start, true);

    var second =
        waits
            .timed(stages)
            .prepare(log, locks, PREPARE, () -> false, DEADLINE)
            .toCompletableFuture();
    time.advance(Duration.ofMillis(30));

    assertFalse(first.isDone() || second.isDone());
    Breakdown spent = stages.breakdown(start, time.nanos());
    assertEquals("lock wait 30.0 ms (earlier requests)", StageText.of(spent.stages()));
    assertEquals(new Breakdown.Row(WRITE.getKeyspaceIncarnation(), Plans.KEY), spent.contended());
  }

  @Test
  void aWaitingReadPrecedesTheNextPrepare() {
    lock(1, false);
    var prepare = submit(PREPARE);
    var read = waits.read(locks, Claim.ALL_SHARED, DEADLINE, () -> "row").toCompletableFuture();
    var unused = submit(RESOLVE);
    assertEquals(List.of(RESOLVE), log.commands);
    assertFalse(read.isDone() || prepare.isDone());

    unlock(1);

    assertEquals("row", read.getNow(null));
    assertEquals(List.of(RESOLVE, PREPARE), log.commands);
  }

  @Test
  void writesWaitAgainAfterAFailedResolution() {
    lock(1, false);
    var unused = submit(RESOLVE);
    locks.flush();
    log.results.get(0).completeExceptionally(new IllegalStateException());

    assertFalse(submit(WRITE).isDone());
    assertEquals(List.of(RESOLVE), log.commands);
  }

  @Test
  void aPrepareKeepsItsPlaceWhileTheQueueMoves() {
    LockQueue.Ticket earlier = locks.enterToWrite(Claim.of(PREPARE), true);
    var prepare = submit(PREPARE);
    lock(1, false);

    time.advance(Duration.ofSeconds(1));
    assertFalse(prepare.isDone());
    time.advance(Duration.ofSeconds(1));
    assertTrue(prepare.getNow(null).outcome().getConflict());
    earlier.close();
  }

  @Test
  void incrementsWaitForEachOtherOnlyAfterAnEscalation() {
    lock(1, true);
    Command increment = command(on("0<3").setPrepare(true));
    var unused = List.of(submit(increment), submit(increment));
    assertEquals(2, log.commands.size());

    log.finish(0, Steps.NONE_YET);
    log.finish(1, Steps.ESCALATE);
    assertEquals(2, log.commands.size());
    unlock(1);
    assertEquals(3, log.commands.size());
  }

  @Test
  void aDeadClientDelaysTheNextOneForItsLease() {
    assertEquals(Grant.AT_ONCE, reserve(1, false).getNow(null));
    assertEquals(Grant.AT_ONCE, reserve(1, false).getNow(null), "a duplicate");
    var next = reserve(2, false);
    assertEquals(1, waits.reservations().waiting());

    time.advance(LEASE);

    assertEquals(Grant.AFTER_WAIT, next.getNow(null));
    assertEquals(1, waits.reservations().expiries());
  }

  @Test
  void aCommitExtendsItsLeaseOnceAndAWaitLastsOneSecond() {
    var unused = List.of(reserve(1, false), submit(WRITE.toBuilder().setReservation(1).build()));
    var next = reserve(2, false);

    time.advance(Duration.ofSeconds(1));
    assertEquals(Grant.NOT_YET, next.getNow(null));
    time.advance(LEASE);
    assertEquals(Grant.AT_ONCE, reserve(3, false).getNow(null));
  }

  @Test
  void waitsAndLeasesOutlastADistantTransaction() {
    roundTrips.record("n2", Duration.ofMillis(300).toNanos());
    var unused = reserve(1, false);
    lock(1, false);
    var write = submit(WRITE);
    time.advance(Duration.ofMillis(1500));
    assertFalse(write.isDone());
    assertEquals(0, waits.reservations().expiries());
    time.advance(Duration.ofSeconds(1));
    assertTrue(write.getNow(null).outcome().getConflict());
    assertEquals(1, waits.reservations().expiries());
  }

  @Test
  void anOrdinaryReservationDelaysNoWrite() {
    var unused = List.of(reserve(1, false), submit(WRITE));

    assertEquals(List.of(WRITE), log.commands);
  }

  @Test
  void aBlockingReservationDelaysOtherWritesUntilItsOwnButNoReads() {
    var unused =
        List.of(
            reserve(1, true), submit(PREPARE), submit(WRITE.toBuilder().setReservation(1).build()));
    assertEquals(List.of(WRITE), log.commands, "the id is not logged");
    assertTrue(
        waits.read(locks, Claim.ALL_SHARED, DEADLINE, () -> "row").toCompletableFuture().isDone());

    log.finish(0, Steps.NONE_YET);

    assertEquals(List.of(WRITE, PREPARE), log.commands);
    assertEquals(0, time.pending());
  }

  @Test
  void reservationsUseBoundedMemory() {
    var refusal =
        assertThrows(
            CapstanException.class,
            () -> IntStream.range(1, 10_000).forEach(id -> assertNotNull(reserve(id, false))));
    assertEquals(Failure.OVERLOADED, refusal.failure());

    time.advance(Duration.ofSeconds(2));
    assertEquals(Grant.AT_ONCE, reserve(1, false).getNow(null));
  }

  private CompletableFuture<Grant> reserve(long id, boolean blocksWrites) {
    TransactionCommand.Builder request = on("0+");
    request
        .getReserveBuilder()
        .setLeaseMillis((int) LEASE.toMillis())
        .setBlocksWrites(blocksWrites);
    return waits
        .reserve(locks, command(request).toBuilder().setReservation(id).build(), DEADLINE)
        .toCompletableFuture();
  }

  private CompletableFuture<CommandResult> submit(Command command) {
    CompletionStage<CommandResult> result =
        switch (command.getTransaction().getKindCase()) {
          case PREPARE -> waits.prepare(log, locks, command, () -> false, DEADLINE);
          case RESOLVE -> waits.resolve(log, locks, command, DEADLINE);
          default -> waits.write(log, locks, command, DEADLINE);
        };
    return result.toCompletableFuture();
  }

  private void lock(int attempt, boolean addition) {
    var intent = Intent.newBuilder().setAttempt(attempt(attempt)).setIndex(1);
    var lock =
        intent
            .addLocksBuilder()
            .setKeyspaceIncarnation(WRITE.getKeyspaceIncarnation())
            .setKey(Plans.KEY)
            .setExclusive(!addition);
    if (addition) {
      lock.getAdditionBuilder().setDelta(1);
    }
    locks.update(Map.of(attempt(attempt), Optional.of(intent.build())), () -> {});
  }

  private void unlock(int attempt) {
    locks.update(Map.of(attempt(attempt), Optional.empty()), () -> {});
  }

  private static AttemptId attempt(int nonce) {
    return AttemptId.newBuilder().setNonce(nonce).build();
  }

  private static TransactionCommand.Builder on(String step) {
    return TransactionCommand.newBuilder().addAllSteps(Plans.of(0, step).steps(0));
  }

  private static Command command(TransactionCommand.Builder message) {
    return Command.newBuilder().setTransaction(message).build();
  }
}
