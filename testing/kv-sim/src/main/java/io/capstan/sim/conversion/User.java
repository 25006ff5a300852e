package io.capstan.sim.conversion;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.sim.conversion.model.Write;
import io.capstan.sim.environment.SimulatedClock;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.model.Verdict;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;

/** One session, which works through its requests in order, with a clock that is wrong. */
abstract class User {
  private static final int REQUESTS_PER_BURST = 2;
  private static final int THINKING_MICROS_MAX = 5_000;

  final String name;
  final ConvertingRun run;
  final SimulatedProcess process;
  final SimulatedClock clock;

  private CompletableFuture<Void> lastRequest = done();

  User(int number, ConvertingRun run, SplittableRandom random) {
    this.name = "c" + number;
    this.run = run;
    this.process = new SimulatedProcess(run.events, random.split(), run.verdict::failed);
    this.clock = new SimulatedClock(run.events);
    clock.set(random.nextInt(-run.plan.skewMillis(), run.plan.skewMillis() + 1));
  }

  /** Performs a random request. The stage fails only if something unexpected has happened. */
  abstract CompletionStage<Void> perform(RandomGenerator random);

  final void enqueue(RandomGenerator random) {
    for (int i = 0; i < REQUESTS_PER_BURST; i++) {
      Duration thinking = Duration.ofNanos(1_000L * random.nextInt(THINKING_MICROS_MAX));
      RandomGenerator own = new SplittableRandom(random.nextLong());
      lastRequest =
          reported(
              lastRequest
                  .thenCompose(previous -> sleep(thinking))
                  .thenCompose(awake -> perform(own)));
    }
  }

  /** Runs requests beside the session's next ones. */
  final void inBackground(CompletionStage<Void> requests) {
    run.background.add(reported(requests));
  }

  private CompletableFuture<Void> reported(CompletionStage<Void> requests) {
    return requests
        .toCompletableFuture()
        .exceptionallyCompose(failure -> {
          run.verdict.failed(failure);
          return done();
        });
  }

  final boolean isIdle() {
    return lastRequest.isDone();
  }

  final CompletionStage<Void> sleep(Duration time) {
    return CompletableFuture.runAsync(() -> {}, task -> process.after(time, task));
  }

  final void acknowledged(Write write, byte[] version) {
    write.acknowledged(run.now(), version);
    run.count(Occurrence.ACKNOWLEDGED_WRITES);
    if (run.swaps.occurredBetween(write.began(), run.now())) {
      run.count(Occurrence.WRITES_ACROSS_SWAPS);
    }
  }

  /**
   * Reports a failure that no fault explains.
   *
   * @param needsMode true if only one mode accepts the request
   */
  final void requireExpected(Throwable thrown, long began, boolean needsMode) {
    if (!(Futures.unwrap(thrown) instanceof CapstanException error)) {
      run.verdict.failed(thrown);
    } else if (error.failure() == Failure.OPERATION_UNSUPPORTED
        && error.error().getMessage().contains("--no-read-only")) {
      run.count(Occurrence.READ_ONLY_REFUSALS);
      run.verdict.require(
          run.operator.mayHaveBeenReadOnlySince(began), () -> name + " was refused: " + error);
    } else {
      run.verdict.require(
          isExpected(error, needsMode && run.operator.hasSwapped()),
          () -> "a request of %s from %s failed: %s".formatted(name, Verdict.time(began), error));
    }
  }

  private static boolean isExpected(CapstanException error, boolean mayHaveWrongMode) {
    Failure failure = error.failure();
    return switch (failure) {
      case OUTCOME_UNKNOWN, DEADLINE_EXCEEDED, TRANSACTION_CONFLICT, SESSION_EXPIRED -> true;
      case LEVEL_UNSUPPORTED, OPERATION_UNSUPPORTED, INVALID_ARGUMENT -> mayHaveWrongMode;
      case KEYSPACE_GONE ->
          mayHaveWrongMode && error.error().getMessage().contains("is now EVENTUAL");
      case INTERNAL -> false;
      default -> failure.retryable();
    };
  }

  static CompletableFuture<Void> done() {
    return CompletableFuture.allOf();
  }
}
