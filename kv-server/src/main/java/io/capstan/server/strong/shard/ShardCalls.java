package io.capstan.server.strong.shard;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.observability.stages.Stages;
import java.util.concurrent.CompletionStage;

/** The delivery of internal commands, which must be safe to repeat, to shards. Thread-safe. */
@FunctionalInterface
public interface ShardCalls {
  /** Executes a command and returns its outcome. After a failure, it may still be applied. */
  CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos);

  /** Executes a command, and records its waits as those of the request that it belongs to. */
  default CompletionStage<WriteOutcome> call(
      int shard, Command command, long deadlineNanos, Stages stages) {
    return call(shard, command, deadlineNanos);
  }

  /** Returns a view whose commands belong to one request. */
  default ShardCalls timed(Stages stages) {
    return (shard, command, deadline) -> call(shard, command, deadline, stages);
  }
}
