package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import io.capstan.server.core.Commands;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.apply.ShardApplied;
import io.capstan.server.strong.apply.ShardEntries;
import io.capstan.server.strong.log.EntryLog;
import io.capstan.server.strong.log.FakeRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WriteBatcherTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final int QUEUE_MAX = 1000;

  private final FakeRuntime fake = new FakeRuntime();
  private final FakeLog log = new FakeLog();
  private final WriteBatcher batcher =
      WriteBatcher.start("test", log, smallQueue(), fake.runtime());

  @AfterEach
  void close() {
    batcher.close();
    fake.close();
  }

  @Test
  void aLargeBatchOverlapsOneEntryButNotTwo() {
    writeTogether(1);
    log.next();

    writeTogether(PipelinePolicy.LARGE_BATCH);
    assertEquals(PipelinePolicy.LARGE_BATCH, log.next().entry().getCommandsCount());
    writeTogether(PipelinePolicy.LARGE_BATCH);

    assertEquals(PipelinePolicy.LARGE_BATCH, batcher.queued());
  }

  /** Queues writes in one task, as a worker does for a frame. */
  private void writeTogether(int count) {
    Flushes.after(() -> IntStream.range(0, count).forEach(i -> write("k" + i)));
  }

  @Test
  void writesQueuedBehindAnEntryInFlightShareTheNextEntry() {
    CompletionStage<CommandResult> first = write("first");
    Submission one = log.next();
    List<CompletionStage<CommandResult>> rest = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      rest.add(write("k" + i));
    }
    one.succeed(10);
    assertEquals(new LogPosition(1, 10), Await.result(first).position());
    Submission two = log.next();
    assertEquals(50, two.entry().getCommandsCount());
    two.succeed(11);
    for (int i = 0; i < 50; i++) {
      CommandResult written = Await.result(rest.get(i));
      assertEquals("k" + i, written.outcome().getVersion().toStringUtf8());
      assertEquals(11, written.position().index());
    }
    assertEquals(2, batcher.entryCount());
    assertEquals(51, one.entry().getCommandsCount() + two.entry().getCommandsCount());
  }

  @Test
  void anEntryHasAtMost512Commands() {
    writeTogether(1);
    Submission one = log.next();
    writeTogether(600);
    one.succeed(1);
    Submission two = log.next();
    assertEquals(512, two.entry().getCommandsCount());
    two.succeed(2);
    assertEquals(88, log.next().entry().getCommandsCount());
  }

  @Test
  void anEntryIsFullAtHalfAMebibyteButTakesOneLargerCommandAlone() {
    write("first");
    Submission one = log.next();
    ByteString third = ByteString.copyFrom(new byte[200 << 10]);
    List.of("a", "b", "c").forEach(key -> write(ShardEntries.put(key, third)));
    write(ShardEntries.put("large", ByteString.copyFrom(new byte[1 << 20])));
    one.succeed(1);
    List<Integer> sizes = new ArrayList<>();
    for (int index = 2; index <= 4; index++) {
      Submission next = log.next();
      sizes.add(next.entry().getCommandsCount());
      next.succeed(index);
    }
    assertEquals(List.of(2, 1, 1), sizes);
  }

  @Test
  void theEntryCarriesTheLeadersClock() {
    write("k");
    assertEquals(fake.wallMillis.get(), log.next().entry().getTimeMillis());
  }

  @Test
  void aFullQueueRefusesAsOverloadedWithARetryDelay() {
    writeTogether(1);
    log.next();
    writeTogether(PipelinePolicy.LARGE_BATCH);
    log.next();
    writeTogether(QUEUE_MAX);
    CapstanException refusal = Await.failure(write("one too many"));
    assertEquals(Failure.OVERLOADED, refusal.failure());
    assertTrue(refusal.error().getRetryAfterMillis() > 0);
  }

  @Test
  void aQueueAtItsByteLimitRefusesWrites() {
    write("first");
    log.next();
    ByteString large = ByteString.copyFrom(new byte[1 << 20]);
    List.of("a", "b", "c").forEach(key -> write(ShardEntries.put(key, large)));
    assertEquals(Failure.OVERLOADED, Await.code(write(ShardEntries.put("d", large))));
  }

  @Test
  void aSessionWriteIsNotRefusedWhileItsDuplicateIsInFlight() {
    Command once = ShardEntries.put("k").toBuilder().setSession(7).setSequence(1).build();
    batcher.write(once, fake.in(LONG));
    log.next();
    CompletionStage<CommandResult> duplicate = batcher.write(once, fake.in(Duration.ofMillis(100)));
    fake.advance(Duration.ofMillis(101));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(duplicate));
  }

  @Test
  void aPutIsNotRefusedWhileAnotherPackWithItIsInFlight() {
    write(pack(1, 3));
    log.next();
    long deadline = fake.in(Duration.ofMillis(100));
    var overlapping = batcher.write(pack(3, 4), deadline);
    var alone = batcher.write(Commands.by(7, 2, 1, ShardEntries.put("k")), deadline);
    var unrelated = batcher.write(pack(5, 6), deadline);

    fake.advance(Duration.ofMillis(101));

    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(overlapping));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(alone));
    assertEquals(Failure.UNAVAILABLE, Await.code(unrelated));
    assertEquals(0, batcher.queued());
  }

  @Test
  void aPackCountsAsItsPutsInAnEntry() {
    Flushes.after(() -> List.of(pack(1, 300), pack(301, 512), pack(513, 515)).forEach(this::write));

    assertEquals(2, log.next().entry().getCommandsCount());
    assertEquals(3, batcher.queued());
  }

  private static Command pack(int first, int last) {
    return Commands.pack(
        IntStream.rangeClosed(first, last)
            .mapToObj(sequence -> Commands.by(7, sequence, 1, ShardEntries.put("k")))
            .toList());
  }

  @Test
  void aKeyedWriteIsNotRefusedWhileItsDuplicateIsInFlight() {
    Command.Builder keyed = ShardEntries.put("k").toBuilder();
    keyed.getIdempotencyBuilder().setId(keyed.getWrite().getKey());
    batcher.write(keyed.build(), fake.in(LONG));
    log.next();
    CompletionStage<CommandResult> retry =
        batcher.write(keyed.build(), fake.in(Duration.ofMillis(100)));
    fake.advance(Duration.ofMillis(101));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(retry));
  }

  @Test
  void aCommandThatTimesOutInTheQueueIsNeverSubmitted() {
    write("first");
    Submission one = log.next();
    CompletionStage<CommandResult> late =
        batcher.write(ShardEntries.put("late"), fake.in(Duration.ofMillis(100)));
    fake.advance(Duration.ofMillis(200));
    assertEquals(Failure.UNAVAILABLE, Await.code(late));
    CompletionStage<CommandResult> next = write("next");
    one.succeed(1);
    Submission two = log.next();
    assertEquals(List.of(ShardEntries.put("next")), two.entry().getCommandsList());
    two.succeed(2);
    Await.result(next);
  }

  @Test
  void aCommandThatTimesOutInFlightHasAnUnknownOutcome() {
    CompletionStage<CommandResult> late =
        batcher.write(ShardEntries.put("late"), fake.in(Duration.ofMillis(100)));
    log.next();
    fake.advance(Duration.ofMillis(200));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(late));
  }

  @Test
  void anEntrysUnknownOutcomePropagatesToAllItsCommands() {
    write("first");
    Submission one = log.next();
    CompletionStage<CommandResult> a = write("a");
    CompletionStage<CommandResult> b = write("b");
    one.succeed(1);
    log.next().fail(Failure.OUTCOME_UNKNOWN);
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(a));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(b));
  }

  @Test
  void aRefusedEntryRefusesItsCommands() {
    CompletionStage<CommandResult> write = write("k");
    log.next().fail(Failure.NOT_LEADER);
    assertEquals(Failure.NOT_LEADER, Await.code(write));
  }

  @Test
  void aResultWithTheWrongOutcomeCountIsTreatedAsUnknown() {
    CompletionStage<CommandResult> write = write("k");
    log.next().promise().complete(new ShardApplied(List.of(), new LogPosition(1, 1)));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(write));
    CompletionStage<CommandResult> next = write("next");
    log.next().succeed(2);
    Await.result(next);
  }

  @Test
  void aBarrierAloneMakesAnEntryWithoutCommands() {
    CompletionStage<LogPosition> barrier = batcher.barrier(fake.in(LONG), 1);
    Submission one = log.next();
    assertEquals(0, one.entry().getCommandsCount());
    assertFalse(barrier.toCompletableFuture().isDone());
    one.succeed(5);
    assertEquals(new LogPosition(1, 5), Await.result(barrier));
  }

  @Test
  void aBarrierNeverJoinsAnEntryInFlight() {
    write("first");
    Submission one = log.next();
    CompletionStage<LogPosition> barrier = batcher.barrier(fake.in(LONG), 1);
    one.succeed(1);
    Submission two = log.next();
    assertFalse(barrier.toCompletableFuture().isDone());
    two.succeed(2);
    assertEquals(2, Await.result(barrier).index());
  }

  @Test
  void aBarrierWithAnUnknownOutcomeFailsAsUnavailable() {
    CompletionStage<LogPosition> barrier = batcher.barrier(fake.in(LONG), 1);
    log.next().fail(Failure.OUTCOME_UNKNOWN);
    assertEquals(Failure.UNAVAILABLE, Await.code(barrier));
  }

  @Test
  void closingRefusesQueuedWritesAndLeavesInFlightOnesUnknown() {
    CompletionStage<CommandResult> inFlight = write("first");
    log.next();
    CompletionStage<CommandResult> waiting = write("second");
    batcher.close();
    assertEquals(Failure.UNAVAILABLE, Await.code(waiting));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(inFlight));
    assertEquals(Failure.UNAVAILABLE, Await.code(write("third")));
  }

  @Test
  void aWorkerSubmitsItsWritesItselfAfterSendingItsResponses() {
    List<Object> events = new ArrayList<>();
    log.onSubmit = () -> events.add(Thread.currentThread());
    Flushes.after(() -> {
      write("a");
      write("b");
      Flushes.soon(() -> events.add("responses"));
    });
    assertEquals(List.of("responses", Thread.currentThread()), events);
    assertEquals(2, log.next().entry().getCommandsCount());
  }

  @Test
  void aLoneWriteWakesNoWorkerButALargeOneDoes() {
    log.nonBlocking = true;
    Flushes.after(() -> write("first"));
    log.next().succeed(1);
    Await.until("it is finished", () -> batcher.entryCount() == 1);
    List<Thread> submitters = new CopyOnWriteArrayList<>();
    log.onSubmit = () -> submitters.add(Thread.currentThread());

    List<Runnable> handedOff = new CopyOnWriteArrayList<>();
    var finisher =
        write("lone")
            .thenApply(result -> {
              Flushes.hereOr(handedOff::add).execute(() -> {});
              return Thread.currentThread();
            });
    Thread applier = Threads.daemon("applier", () -> log.next().succeed(2));
    applier.start();
    Await.until("it is applied", () -> !applier.isAlive());
    assertEquals(applier, Await.result(finisher));
    assertEquals(1, handedOff.size(), "follow-up work must leave the apply thread");

    write(ShardEntries.put("large", ByteString.copyFrom(new byte[1 << 20])));
    Await.until("it is submitted", () -> submitters.size() == 2);
    assertNotEquals(Thread.currentThread(), submitters.get(1));
    assertEquals(Thread.currentThread(), submitters.get(0));
  }

  @Test
  void deadlinesPassWhileASubmissionIsBlocked() {
    CompletableFuture<Boolean> disk = new CompletableFuture<>();
    log.onSubmit = () -> Await.result(disk);
    var blocked = batcher.write(ShardEntries.put("a"), fake.in(Duration.ofMillis(50)));
    log.next();
    var queued = batcher.write(ShardEntries.put("b"), fake.in(Duration.ofMillis(100)));
    fake.advance(Duration.ofMillis(50));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(blocked));
    assertFalse(queued.toCompletableFuture().isDone());
    fake.advance(Duration.ofMillis(50));
    assertEquals(Failure.UNAVAILABLE, Await.code(queued));
    disk.complete(true);
  }

  @Test
  void pipelinedEntriesHaveIndependentOutcomes() {
    var first = write("first");
    Submission one = log.next();
    var barrier = pipelined(() -> batcher.barrier(fake.in(LONG), 1));
    Submission two = log.next();
    var third = pipelined(() -> write("third"));
    log.next().fail(Failure.OUTCOME_UNKNOWN);
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(third));
    one.succeed(1);
    assertEquals(1, Await.result(first).position().index());
    assertFalse(barrier.toCompletableFuture().isDone());
    two.succeed(2);
    assertEquals(2, Await.result(barrier).index());
  }

  @Test
  void aRefusedEntryDoesNotRefuseTheDuplicateOfAWriteInFlight() {
    Command once = ShardEntries.put("k").toBuilder().setSession(7).setSequence(1).build();
    write(once);
    log.next();
    var writes =
        pipelined(() -> List.of(write(once), write(once.toBuilder().setSequence(2).build())));
    log.next().fail(Failure.NOT_LEADER);
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(writes.get(0)));
    assertEquals(Failure.NOT_LEADER, Await.code(writes.get(1)));
  }

  /** Queues requests on a slow network, and advances the clock until their entry is due. */
  private <T> T pipelined(Supplier<T> requests) {
    log.roundTripNanos = TimeUnit.MILLISECONDS.toNanos(20);
    T queued = requests.get();
    fake.advance(Duration.ofMillis(3));
    return queued;
  }

  private CompletionStage<CommandResult> write(String key) {
    return write(ShardEntries.put(key));
  }

  private CompletionStage<CommandResult> write(Command command) {
    return batcher.write(command, fake.in(LONG));
  }

  /** A log whose entries wait to be answered by the test. */
  private static final class FakeLog implements EntryLog {
    volatile boolean nonBlocking;
    volatile long roundTripNanos;
    volatile Runnable onSubmit = () -> {};

    @Override
    public long roundTripNanos() {
      return roundTripNanos;
    }

    @Override
    public boolean tryWithoutBlocking(Runnable submission) {
      if (nonBlocking) {
        submission.run();
      }
      return nonBlocking;
    }

    @Override
    public Duration leaderAge() {
      return Duration.ZERO;
    }

    private final BlockingQueue<Submission> submissions = new LinkedBlockingQueue<>();

    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      Submission next = new Submission(ShardEntries.parse(entry), new CompletableFuture<>());
      submissions.add(next);
      onSubmit.run();
      return next.promise();
    }

    Submission next() {
      try {
        Submission next = submissions.poll(Await.LONGEST.toSeconds(), TimeUnit.SECONDS);
        if (next == null) {
          throw new AssertionError("no entry was submitted");
        }
        return next;
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }

  private record Submission(ShardEntry entry, CompletableFuture<Object> promise) {
    void succeed(long index) {
      promise.complete(ShardEntries.applied(new LogPosition(1, index), entry));
    }

    void fail(Failure failure) {
      promise.completeExceptionally(CapstanException.of(failure, "as the test says"));
    }
  }

  private static ShardSettings smallQueue() {
    ShardSettings d = ShardSettings.defaults();
    return new ShardSettings(
        d.readMode(),
        d.entryCommandsMax(),
        d.entryBytesTarget(),
        QUEUE_MAX,
        4 << 20,
        QUEUE_MAX,
        d.retryAfterMillis(),
        d.termCheckTimeout(),
        d.sessionWaitMax());
  }
}
