package io.capstan.server.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.core.transaction.Plans;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.log.LogPosition;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IncrementQueuesTest {
  private static final Duration DEADLINE = Duration.ofSeconds(4);

  private final FakeTimers timers = new FakeTimers();
  private final IncrementQueues queues =
      new IncrementQueues(new LockWaits(timers, timers, Runnable::run));
  private final List<Started> started = new ArrayList<>();

  private boolean primaryIsContended;

  private record Started(Plan plan, long deadlineNanos, CompletableFuture<CommandResult> result) {
    /** Commits, and reports each step's position as its sum. */
    void commit() {
      var outcome = Steps.NONE_YET.toBuilder().setVersion(Commands.version(9, 0));
      IntStream.range(0, plan.allSteps().size())
          .forEach(position -> outcome.addPartsBuilder().setNumber(position));
      result.complete(new CommandResult(outcome.build(), LogPosition.NOTHING));
    }

    void fail(Failure failure, boolean thrown) {
      if (thrown) {
        result.completeExceptionally(CapstanException.of(failure, "injected"));
      } else {
        WriteOutcome outcome = WriteOutcome.newBuilder().setError(failure.proto()).build();
        result.complete(new CommandResult(outcome, LogPosition.NOTHING));
      }
    }
  }

  @Test
  void batchesThatWaitForOneTransactionShareTheNext() {
    var first = send();
    var second = send();
    var third = send("0+ 1+", DEADLINE.multipliedBy(2));
    assertEquals(List.of(1), sizes());

    started.get(0).commit();
    assertTrue(first.isDone());
    assertFalse(second.isDone());
    assertEquals(timers.nanos() + 2 * DEADLINE.toNanos(), started.get(1).deadlineNanos);
    started.get(1).commit();

    assertEquals(0, second.join().outcome().getParts(0).getNumber());
    assertEquals(2, third.join().outcome().getParts(0).getNumber());
    var unused = send();
    assertEquals(List.of(1, 2, 1), sizes());
    assertEquals(0, timers.pending());
  }

  @Test
  void aBatchWaitsForItsPrimarysRowOnlyIfThatIsContended() {
    for (String steps : List.of("0+ 1+", "1+ 0+", "0+ 2+")) {
      var unused = send(steps, DEADLINE);
    }
    assertEquals(List.of(1, 1, 1), sizes());

    primaryIsContended = true;
    var unused = send("0+ 3+", DEADLINE);
    assertEquals(List.of(1, 1, 1), sizes());
  }

  @Test
  void batchesOfDifferentShardsTakeTurns() {
    for (String steps : List.of("0+ 1+", "0+ 1+ 2+", "0+ 1+", "0+ 1+ 2+", "0+ 1+", "0+ 1+")) {
      var unused = send(steps, DEADLINE);
    }

    IntStream.range(0, 3).forEach(i -> started.get(i).commit());

    assertEquals(List.of(1, 2, 3), sizes());
  }

  @Test
  void aTransactionHasNoMoreStepsThanOneBatchMay() {
    var results = IntStream.range(0, 301).mapToObj(i -> send()).toList();

    IntStream.range(0, 3).forEach(i -> started.get(i).commit());

    assertEquals(List.of(1, 256, 44), sizes());
    assertTrue(results.stream().allMatch(CompletableFuture::isDone));
  }

  @Test
  void aBatchThatHasWaitedTooLongRunsAloneAndOnlyOnce() {
    var unused = List.of(send(), send("0+ 1+", Duration.ofMillis(100)), send(), send());

    timers.advance(Duration.ofMillis(25));
    assertEquals(List.of(1, 1), sizes());
    started.get(0).commit();

    assertEquals(List.of(1, 1, 2), sizes());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterADefiniteFailureEachBatchRunsAlone(boolean thrown) {
    var results = List.of(send(), send(), send());
    started.get(0).commit();

    started.get(1).fail(Failure.NOT_A_NUMBER, thrown);
    started.get(2).commit();
    started.get(3).fail(Failure.NOT_A_NUMBER, false);

    assertEquals(List.of(1, 2, 1, 1), sizes());
    assertTrue(results.get(1).join().outcome().getApplied());
    assertEquals(Failure.NOT_A_NUMBER.proto(), results.get(2).join().outcome().getError());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnknownOutcomeIsThatOfEveryBatch(boolean thrown) {
    var results = List.of(send(), send(), send());
    started.get(0).commit();

    started.get(1).fail(Failure.OUTCOME_UNKNOWN, thrown);

    assertEquals(List.of(1, 2), sizes());
    for (var result : results.subList(1, 3)) {
      assertEquals(
          Failure.OUTCOME_UNKNOWN,
          result
              .thenApply(done -> Failure.of(done.outcome().getError()))
              .exceptionally(failure -> CapstanException.from(failure).failure())
              .join());
    }
  }

  @Test
  void aMemberIsAnsweredByItsOwnDeadline() {
    var results = List.of(send(), send("0+ 1+", Duration.ofMillis(100)), send());
    started.get(0).commit();

    timers.advance(Duration.ofMillis(100));

    assertEquals(
        Failure.OUTCOME_UNKNOWN,
        results
            .get(1)
            .handle((done, error) -> CapstanException.from(error).failure())
            .getNow(null));
    started.get(1).commit();
    assertTrue(results.get(2).join().outcome().getApplied());
    assertEquals(List.of(1, 2), sizes());
  }

  @Test
  void aDeposedLeaderRefusesALongQueueOfBatchesThatCannotJoin() {
    var unused = send();
    QueuedBatch.Committer deposed =
        (plan, deadlineNanos, stages) -> {
          throw CapstanException.of(Failure.NOT_LEADER, "injected");
        };
    List<CompletableFuture<CommandResult>> results = new ArrayList<>();
    for (int i = 0; i < 3000; i++) {
      Plan plan = Plans.of(0, "0+ 1+");
      plan.stepsByShard().put(2 + i, plan.steps(1));
      var batch = new QueuedBatch(plan, timers.nanos() + DEADLINE.toNanos(), Stages.NONE, deposed);
      results.add(queues.commit(batch, false).toCompletableFuture());
    }

    started.get(0).fail(Failure.NOT_LEADER, true);

    assertEquals(0, results.stream().filter(result -> !result.isDone()).count());
    unused = send();
    assertEquals(List.of(1, 1), sizes());
  }

  private CompletableFuture<CommandResult> send() {
    return send("0+ 1+", DEADLINE);
  }

  private CompletableFuture<CommandResult> send(String steps, Duration deadline) {
    QueuedBatch.Committer committer =
        (plan, deadlineNanos, stages) -> {
          started.add(new Started(plan, deadlineNanos, new CompletableFuture<>()));
          return started.get(started.size() - 1).result;
        };
    return queues
        .commit(
            new QueuedBatch(
                Plans.of(0, steps), timers.nanos() + deadline.toNanos(), Stages.NONE, committer),
            primaryIsContended)
        .toCompletableFuture();
  }

  /** Returns the number of batches in each transaction so far. */
  private List<Integer> sizes() {
    return started.stream().map(run -> Math.max(1, run.plan.identity().getMembersCount())).toList();
  }
}
