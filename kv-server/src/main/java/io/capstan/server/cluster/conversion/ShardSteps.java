package io.capstan.server.cluster.conversion;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Ticker;
import io.capstan.server.strong.shard.ShardCalls;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The delivery of a conversion's commands to STRONG shards, with failures that name the shard. */
record ShardSteps(ShardCalls shards, Ticker ticker) {
  /** The limit of one step of a copy, which covers an election. */
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  long deadline(Duration timeout) {
    return ticker.nanos() + timeout.toNanos();
  }

  /** Throws UNAVAILABLE with the given reason once a deadline has passed. */
  void requireTime(long deadlineNanos, int shard, String reason) {
    if (ticker.nanos() - deadlineNanos >= 0) {
      throw CapstanException.of(Failure.UNAVAILABLE, "shard %d %s".formatted(shard, reason));
    }
  }

  /** Executes a command. An outcome with an error fails the stage. */
  CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos) {
    return CompletableFuture.completedFuture(command)
        .thenCompose(sent -> shards.call(shard, sent, deadlineNanos))
        .thenApply(outcome -> {
          if (outcome.getErrorValue() != 0) {
            throw CapstanException.of(
                Failure.of(outcome.getError()),
                "shard %d: %s".formatted(shard, outcome.getMessage()));
          }
          return outcome;
        });
  }

  /** Runs an action for all items at once, and returns the results in order when all have ended. */
  static <T, R> CompletionStage<List<R>> inParallel(
      Collection<T> items, Function<T, CompletionStage<R>> action) {
    List<CompletableFuture<R>> results =
        items.stream()
            .map(item -> CompletableFuture.completedFuture(item).thenCompose(action))
            .toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
  }
}
