package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.strong.apply.LockQueue;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The execution of reads and writes that may have to wait in a {@link LockQueue}. Thread-safe;
 * never blocks.
 */
public final class LockWaits {
  /** The round trips for which an intent normally exists, until its resolution is applied. */
  public static final int INTENT_ROUND_TRIPS = 5;

  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** The longest time for which a resolution waits to share an entry with another write. */
  private static final Duration RESOLVE_DELAY = Duration.ofMillis(10);

  /** The same limit while another commit is expected. Only reads at followers notice it. */
  private static final Duration CONTENDED_RESOLVE_DELAY = Duration.ofMillis(50);

  private static final ThreadLocal<Boolean> RESUMING = ThreadLocal.withInitial(() -> false);

  private final Ticker ticker;
  private final Timers timers;
  private final Executor workers;
  private final RoundTrips roundTrips;
  private final Reservations reservations;
  private final LongAdder waits;
  private final LockHolders holders;
  private final Stages stages;

  /** Creates an instance whose requests resume on {@code workers}. */
  public LockWaits(Ticker ticker, Timers timers, Executor workers) {
    this(ticker, timers, workers, new RoundTrips());
  }

  /** Creates an instance whose waits and leases grow with the distance between nodes. */
  public LockWaits(Ticker ticker, Timers timers, Executor workers, RoundTrips roundTrips) {
    this(ticker, timers, workers, roundTrips, LockHolders.WITHOUT_DETAILS);
  }

  /** Creates an instance that also tells slow requests which node a lock's holder runs on. */
  public LockWaits(
      Ticker ticker, Timers timers, Executor workers, RoundTrips roundTrips, LockHolders holders) {
    this.waits = new LongAdder();
    this.holders = holders;
    this.stages = Stages.NONE;
    this.roundTrips = roundTrips;
    this.ticker = ticker;
    this.timers = timers;
    this.workers = workers;
    this.reservations = new Reservations(ticker, timers, roundTrips);
  }

  private LockWaits(LockWaits all, Stages stages) {
    this.waits = all.waits;
    this.holders = all.holders;
    this.stages = stages;
    this.roundTrips = all.roundTrips;
    this.ticker = all.ticker;
    this.timers = all.timers;
    this.workers = all.workers;
    this.reservations = all.reservations;
  }

  /** Returns a view that records one request's waits for locks and for the log. */
  public LockWaits timed(Stages request) {
    return request.isOn() ? new LockWaits(this, request) : this;
  }

  Stages stages() {
    return stages;
  }

  /** Returns the number of times that a request has had to wait. */
  public long count() {
    return waits.sum();
  }

  /** Writes a command once its keys are free. If they stay locked, the outcome is a conflict. */
  public CompletionStage<CommandResult> write(
      ShardLog log, LockQueue locks, Command command, long deadlineNanos) {
    if (locks.count() > 0
        || command.getReservation() != 0
        || reservations.obstacle(locks, command) != null) {
      return new QueuedWrite(this, log, locks, command, () -> false, deadlineNanos).run();
    }
    Stages.Interval inLog = stages.begin(log.writeWait());
    return log.write(command, deadlineNanos)
        .thenCompose(written -> {
          inLog.end();
          return written.outcome().getConflict()
              ? new QueuedWrite(this, log, locks, command, () -> false, deadlineNanos).run()
              : CompletableFuture.completedFuture(written);
        });
  }

  /** Returns true if a command without a reservation would have to wait for one of its keys. */
  public boolean mustWait(LockQueue locks, Command command) {
    return (locks.count() > 0 && locks.blocks(Claim.of(command)))
        || reservations.obstacle(locks, command) != null;
  }

  /**
   * Writes a prepare after the conflicting requests that arrived before it.
   *
   * @param isStale tests after a wait whether the conditions have become false. Such a prepare will
   *     take no locks, so it gives up its ticket at once, and a whole queue of them fails in one
   *     entry
   */
  public CompletionStage<CommandResult> prepare(
      ShardLog log, LockQueue locks, Command command, BooleanSupplier isStale, long deadlineNanos) {
    return new QueuedWrite(this, log, locks, command, isStale, deadlineNanos).run();
  }

  /** Writes the resolution of an intent, briefly deferring it unless a request needs its keys. */
  public CompletionStage<CommandResult> resolve(
      ShardLog log, LockQueue locks, Command command, long deadlineNanos) {
    AttemptId attempt = command.getTransaction().getAttempt();
    CompletableFuture<Boolean> needed = locks.whenNeeded(attempt);
    // A request that needs the keys must find the resolution queued when its flush returns.
    Executor submitter =
        task -> {
          if (needed.join()) {
            Flushes.after(task);
          } else {
            workers.execute(task);
          }
        };
    CompletionStage<CommandResult> resolved =
        needed.thenComposeAsync(due -> handOver(log, locks, command, deadlineNanos), submitter);
    locks.decide(command.getTransaction());
    reservations.release(locks, command.getReservation());
    boolean entryFollows = command.getReservation() != 0 && reservations.existIn(locks);
    Futures.reportFailure(
        timers.completeAfter(
            entryFollows ? CONTENDED_RESOLVE_DELAY : RESOLVE_DELAY, needed, false));
    return resolved;
  }

  private static CompletionStage<CommandResult> handOver(
      ShardLog log, LockQueue locks, Command resolution, long deadlineNanos) {
    AttemptId attempt = resolution.getTransaction().getAttempt();
    CompletionStage<CommandResult> written = log.write(logged(resolution), deadlineNanos);
    if (!written.toCompletableFuture().isDone()) {
      locks.handOver(resolution.getTransaction());
    }
    return written.whenComplete((result, failure) -> locks.takeBack(attempt));
  }

  /** Returns the command as it is written to the log. */
  static Command logged(Command command) {
    return command.getReservation() == 0 ? command : command.toBuilder().clearReservation().build();
  }

  long waitNanosMax() {
    return WAIT_NANOS_MAX + INTENT_ROUND_TRIPS * roundTrips.longestNanos();
  }

  Ticker ticker() {
    return ticker;
  }

  public Reservations reservations() {
    return reservations;
  }

  /** Waits for a reservation, but not for so long that the client would try other nodes. */
  public CompletionStage<Reservations.Grant> reserve(
      LockQueue locks, Command command, long deadlineNanos) {
    long timeout = Math.min(WAIT_NANOS_MAX, (deadlineNanos - ticker.nanos()) / 3);
    CompletableFuture<Reservations.Grant> grant =
        reservations.reserve(locks, command, Duration.ofNanos(Math.max(0, timeout)));
    return grant.isDone() || !stages.isOn()
        ? grant
        : stages.during(reservations.holder(locks, command), grant);
  }

  /** Waits, for a limited time, until the conflicting writes that have arrived are applied. */
  public CompletionStage<?> drain(
      ShardLog log, LockQueue locks, Claim claim, long deadlineNanos, int keyspace) {
    LockQueue.Ticket ticket = locks.enter(claim, true);
    return whenAllowed(
            ticket,
            waitUntil(deadlineNanos),
            () -> stages.during(log.writeWait(), log.tick(deadlineNanos, keyspace)),
            point -> false)
        .handleAsync(
            (point, failure) -> {
              ticket.close();
              return true;
            },
            Flushes.hereOr(workers));
  }

  /**
   * Waits for a request's turn in another queue, and fails {@code turn} on timeout. Most of the
   * request's time remains for its locks.
   */
  public CompletionStage<Boolean> awaitTurn(CompletableFuture<?> turn, long deadlineNanos) {
    long now = ticker.nanos();
    return await(turn, now + Math.min(waitNanosMax(), (deadlineNanos - now) / 4), () -> Wait.QUEUE);
  }

  /** Fails a write's result with OUTCOME_UNKNOWN, unless it is complete by the deadline. */
  public void limitWait(CompletableFuture<?> result, long deadlineNanos) {
    Runnable fail =
        () ->
            result.completeExceptionally(
                CapstanException.of(
                    Failure.OUTCOME_UNKNOWN,
                    "the deadline passed before the write was known to be committed"));
    Duration left = Duration.ofNanos(Math.max(0, deadlineNanos - ticker.nanos()));
    Timers.Timer timer = timers.schedule(left, () -> workers.execute(fail));
    Futures.onCompletion(result, (done, failure) -> timer.cancel());
  }

  /** Waits for {@link LockQueue#decided}, and returns false on timeout. */
  public CompletionStage<Boolean> awaitDecided(LockQueue locks, Claim claim, long deadlineNanos) {
    return locks.count() == 0
        ? CompletableFuture.completedFuture(true)
        : await(locks.decided(claim), waitUntil(deadlineNanos), intents(locks, claim));
  }

  /**
   * Reads at a moment when no intent conflicts with the claim, or fails with UNAVAILABLE. The read
   * may run more than once.
   */
  public <T> CompletionStage<T> read(
      LockQueue locks, Claim claim, long deadlineNanos, Supplier<T> read) {
    LockQueue.Ticket ticket = locks.enter(claim, false);
    return read(ticket, deadlineNanos, read).whenComplete((result, failure) -> ticket.close());
  }

  /** Reads with a ticket that the caller keeps. */
  public <T> CompletionStage<T> read(
      LockQueue.Ticket ticket, long deadlineNanos, Supplier<T> read) {
    return whenAllowed(
            ticket,
            waitUntil(deadlineNanos),
            () -> CompletableFuture.completedFuture(read.get()),
            result -> true)
        .thenApply(result -> result.orElseThrow(LockWaits::locked));
  }

  /** Waits for the conflicting intents at or below a log index, or fails with UNAVAILABLE. */
  public CompletionStage<?> awaitResolved(
      LockQueue locks, Claim claim, long index, long deadlineNanos) {
    return await(locks, claim, locks.resolved(claim, index), waitUntil(deadlineNanos))
        .thenAccept(passed -> {
          if (!passed) {
            throw locked();
          }
        });
  }

  /**
   * Runs the action when the ticket allows, and again if a new intent may have invalidated its
   * result. Empty on timeout.
   */
  <T> CompletionStage<Optional<T>> whenAllowed(
      LockQueue.Ticket ticket,
      long untilNanos,
      Supplier<CompletionStage<T>> action,
      Predicate<T> repeatable) {
    CompletableFuture<?> obstacle = ticket.obstacle();
    if (obstacle != null) {
      return await(ticket.queue(), ticket.claim(), obstacle, untilNanos)
          .thenCompose(passed ->
              passed
                  ? whenAllowed(ticket, untilNanos, action, repeatable)
                  : CompletableFuture.completedFuture(Optional.empty()));
    }
    return CompletableFuture.completedFuture(action)
        .thenCompose(Supplier::get)
        .thenCompose(result ->
            ticket.wasOvertaken() && repeatable.test(result)
                ? whenAllowed(ticket, untilNanos, action, repeatable)
                : CompletableFuture.completedFuture(Optional.of(result)));
  }

  private CompletionStage<Boolean> await(
      LockQueue locks, Claim claim, CompletableFuture<?> event, long untilNanos) {
    if (!event.isDone()) {
      locks.flush();
    }
    return await(event, untilNanos, intents(locks, claim));
  }

  private Supplier<Wait> intents(LockQueue locks, Claim claim) {
    return () -> holders.ofIntents(locks, claim, ticker.nanos());
  }

  /** Waits for an event, and returns false if it fails or is late. */
  CompletionStage<Boolean> await(
      CompletableFuture<?> event, long untilNanos, Supplier<Wait> holder) {
    long left = untilNanos - ticker.nanos();
    if (event.isDone() || left <= 0) {
      return CompletableFuture.completedFuture(event.isDone() && !event.isCompletedExceptionally());
    }
    waits.increment();
    Stages.Interval locked = stages.begin(stages.isOn() ? holder.get() : Wait.QUEUE);
    return timers
        .failAfter(Duration.ofNanos(left), event)
        .handleAsync(
            (done, failure) -> {
              locked.end();
              return failure == null;
            },
            this::resume);
  }

  /**
   * Resumes a request on this worker, so that it can join the entry that is being formed. Requests
   * that it wakes in turn go to the executor, which bounds the depth of the stack.
   */
  private void resume(Runnable request) {
    if (RESUMING.get()) {
      workers.execute(request);
      return;
    }
    RESUMING.set(true);
    try {
      Flushes.hereOr(workers).execute(request);
    } finally {
      RESUMING.set(false);
    }
  }

  /** A refusal must reach the caller before its deadline. */
  private long waitUntil(long deadlineNanos) {
    long now = ticker.nanos();
    return now + Math.min(waitNanosMax(), (deadlineNanos - now) / 4 * 3);
  }

  /** Returns the refusal of a read whose rows have stayed locked. */
  public static CapstanException locked() {
    return CapstanException.of(Failure.UNAVAILABLE, Steps.CONFLICT.getMessage());
  }
}
