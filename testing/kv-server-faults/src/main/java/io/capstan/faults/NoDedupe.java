package io.capstan.faults;

import io.capstan.log.v1.Command;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;

/**
 * The fault {@code no-dedupe}, which disables deduplication. Writes in STRONG keyspaces are logged
 * without their request ids and idempotency keys, so replicas cannot recognize retries, and
 * duplicate frames are served twice. Writes in EVENTUAL keyspaces are unaffected, because a retry
 * is the same row with the same stamp.
 *
 * <p>Violates the guarantee that a write is applied once per request id (writes.md R6). An
 * increment whose response was lost counts twice, a successful compare-and-set fails on retry, and
 * a retried put overwrites a later write.
 */
public final class NoDedupe implements BrokenMode {
  @Override
  public String name() {
    return "no-dedupe";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), new Log(own.log()), own.rows());
  }

  @Override
  public LongPredicate newFrames(LongPredicate own) {
    return number -> true;
  }

  private static final class Log extends ForwardingShardLog {
    Log(ShardLog own) {
      super(own);
    }

    @Override
    public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
      Command nameless =
          command.toBuilder()
              .clearSession()
              .clearSequence()
              .clearFirstIncomplete()
              .clearIdempotency()
              .build();
      return super.write(nameless, deadlineNanos);
    }
  }
}
