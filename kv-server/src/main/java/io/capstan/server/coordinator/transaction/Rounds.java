package io.capstan.server.coordinator.transaction;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/** The parallel sending of one command to each of several shards. */
final class Rounds {
  private Rounds() {}

  /**
   * Returns all outcomes, by shard. The stage never fails: a failure becomes an outcome with its
   * error.
   */
  static CompletionStage<Map<Integer, WriteOutcome>> send(
      Map<Integer, Command> commands,
      BiFunction<Integer, Command, CompletionStage<WriteOutcome>> transport) {
    Map<Integer, WriteOutcome> replies = new ConcurrentHashMap<>();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    commands.forEach((shard, command) ->
        calls.add(
            CompletableFuture.completedFuture(command)
                .thenCompose(sent -> transport.apply(shard, sent))
                .handle((reply, failure) ->
                    replies.put(shard, failure == null ? reply : refusal(failure)))));
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> replies);
  }

  private static WriteOutcome refusal(Throwable failure) {
    var error = CapstanException.from(failure).error();
    return WriteOutcome.newBuilder()
        .setError(error.getCode())
        .setMessage(error.getMessage())
        .build();
  }
}
