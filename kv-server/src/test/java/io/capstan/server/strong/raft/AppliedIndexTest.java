package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.log.FakeRuntime;
import io.capstan.server.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AppliedIndexTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private final FakeRuntime fake = new FakeRuntime();
  private final AppliedIndex applied = new AppliedIndex(fake.runtime(), 3);

  @AfterEach
  void close() {
    fake.close();
  }

  @Test
  void anIndexThatIsAppliedNeedsNoWait() {
    applied.advance(at(5));
    assertTrue(waitFor(5).isDone());
  }

  @Test
  void eachWaiterIsWokenByItsOwnEntry() {
    CompletableFuture<LogPosition> third = waitFor(3);
    CompletableFuture<LogPosition> first = waitFor(1);
    applied.advance(at(1));
    assertEquals(at(1), first.join());
    assertFalse(third.isDone());
    applied.advance(at(4));
    assertEquals(at(4), third.join());
  }

  @Test
  void aWaiterThatIsNotWokenFailsAtItsDeadline() {
    CompletableFuture<LogPosition> waiting =
        applied.await(1, fake.in(Duration.ofMillis(20)), 1).toCompletableFuture();
    assertEquals(Failure.NOT_CAUGHT_UP, Await.code(waiting));
  }

  @Test
  void aDeadlineInThePastFailsAtOnce() {
    assertEquals(Failure.NOT_CAUGHT_UP, Await.code(applied.await(1, fake.nanos.get(), 1)));
  }

  @Test
  void thereIsABoundOnWaiters() {
    List<CompletableFuture<LogPosition>> three = List.of(waitFor(1), waitFor(1), waitFor(2));
    assertEquals(Failure.OVERLOADED, Await.code(waitFor(1)));
    applied.advance(at(1));
    assertEquals(List.of(true, true, false), three.stream().map(Future::isDone).toList());
    assertFalse(waitFor(2).isDone());
  }

  @Test
  void aKeyspaceThatReachesTheBoundLeavesAReserveForOthers() {
    AppliedIndex behind = new AppliedIndex(fake.runtime(), 16);
    assertEquals(List.of(16, 2, 0), fill(behind, 1, List.of(1, 2, 3)));
    behind.advance(at(1));
    assertEquals(List.of(16, 2, 0), fill(behind, 2, List.of(2, 1, 3)));
  }

  /** Returns the number of waiters that each keyspace in turn can add. */
  private List<Integer> fill(AppliedIndex behind, long index, List<Integer> keyspaces) {
    List<Integer> counts = new ArrayList<>();
    for (int keyspace : keyspaces) {
      int count = 0;
      while (!behind.await(index, fake.in(LONG), keyspace).toCompletableFuture().isDone()) {
        count++;
      }
      counts.add(count);
    }
    return counts;
  }

  @Test
  void stoppingFailsAllWaitersWithTheFirstCause() {
    CompletableFuture<LogPosition> waiting = waitFor(1);
    applied.stop(CapstanException.of(Failure.REPLICA_FAILED, "first"));
    applied.stop(CapstanException.of(Failure.UNAVAILABLE, "second"));
    assertEquals(Failure.REPLICA_FAILED, Await.code(waiting));
    assertEquals(Failure.REPLICA_FAILED, Await.code(waitFor(0)));
  }

  @Test
  void anEntryIsVisibleFromTheMomentItsApplyBegins() {
    applied.advance(at(1));
    applied.begin(2);
    assertEquals(2, applied.visible());
    assertEquals(at(1), applied.get());
  }

  @Test
  void allWaitersBlockUntilThePreRestartPositionIsRegained() {
    applied.advance(at(3));
    applied.regain(at(9));
    CompletableFuture<LogPosition> waiting = waitFor(2);
    applied.advance(at(8));
    assertFalse(waiting.isDone());
    assertTrue(String.valueOf(applied.catchUpError()).contains("up to index 8"));

    applied.advance(at(9));
    assertEquals(at(9), waiting.join());
    assertNull(applied.catchUpError());
    assertTrue(waitFor(2).isDone());
  }

  @Test
  void entriesTruncatedByALaterLeaderAreNotAwaited() {
    applied.advance(at(3));
    applied.regain(at(9));
    CompletableFuture<LogPosition> waiting = waitFor(0);
    CompletableFuture<LogPosition> later = waitFor(5);

    LogPosition first = new LogPosition(2, 4);
    applied.advance(first);
    assertEquals(first, waiting.join());
    assertFalse(later.isDone());
    assertNull(applied.catchUpError());
  }

  @Test
  void aReplicaAtItsPreRestartPositionIsCaughtUp() {
    applied.advance(at(3));
    applied.regain(at(3));
    assertNull(applied.catchUpError());
    applied.regain(LogPosition.NOTHING);
    assertNull(applied.catchUpError());
  }

  private CompletableFuture<LogPosition> waitFor(long index) {
    return applied.await(index, fake.in(LONG), 1).toCompletableFuture();
  }

  private static LogPosition at(long index) {
    return new LogPosition(1, index);
  }
}
