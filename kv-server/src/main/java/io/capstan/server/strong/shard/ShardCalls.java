package io.capstan.server.strong.shard;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import java.util.concurrent.CompletionStage;

/** The delivery of internal commands, which must be safe to repeat, to shards. Thread-safe. */
@FunctionalInterface
public interface ShardCalls {
  /** Executes a command and returns its outcome. After a failure, it may still be applied. */
  CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos);
}
