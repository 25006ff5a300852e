package io.capstan.server.cluster.recovery.online;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.strong.shard.LeaderCalls;
import io.capstan.server.strong.shard.ShardCalls;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;

/**
 * The access of a {@link RecoveryRun} to the cluster.
 *
 * @param survivors sends a step to the node with the given ID
 */
public record RecoveryEnvironment(
    MembershipView view,
    BiFunction<String, RecoveryStep, CompletionStage<SurvivorReport>> survivors,
    MetadataGroup metadata,
    ShardCalls shards,
    Ticker ticker,
    InstantSource clock) {
  /** Blocks for a stage that has a timeout of its own, or throws its failure. */
  static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw CapstanException.from(Objects.requireNonNullElse(e.getCause(), e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CapstanException.of(Failure.UNAVAILABLE, "the node is shutting down");
    }
  }

  WriteOutcome write(int shard, Command.Builder command) {
    return await(
        shards.call(shard, command.build(), ticker.nanos() + LeaderCalls.TIMEOUT.toNanos()));
  }
}
