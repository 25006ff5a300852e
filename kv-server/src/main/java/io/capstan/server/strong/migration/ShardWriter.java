package io.capstan.server.strong.migration;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import java.util.concurrent.CompletionStage;

/** The transport of internal commands, which must be safe to repeat, to the logs of shards. */
@FunctionalInterface
public interface ShardWriter {
  /** Writes a command and returns its outcome. After a failure, it may still be applied. */
  CompletionStage<WriteOutcome> write(int shard, Command command);
}
