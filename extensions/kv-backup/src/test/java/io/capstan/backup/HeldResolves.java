package io.capstan.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A fault that keeps decided intents unresolved, by refusing the entries that would resolve them.
 */
final class HeldResolves implements Substitutes {
  private final AtomicInteger readsLeft = new AtomicInteger();

  /** Refuses resolves until the given number of STRONG read points has been requested. */
  void holdFor(int reads) {
    readsLeft.set(reads);
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), new Log(own.log()), own.rows());
  }

  private final class Log implements ShardLog {
    private final ShardLog own;

    Log(ShardLog own) {
      this.own = own;
    }

    @Override
    public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
      return command.getTransaction().hasResolve() && readsLeft.get() > 0
          ? CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "held"))
          : own.write(command, deadlineNanos);
    }

    @Override
    public CompletionStage<ReadPoint> readPoint(
        Level asked, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
      if (asked == Level.LEVEL_STRONG) {
        readsLeft.decrementAndGet();
      }
      return own.readPoint(asked, floorIndex, boundMillis, deadlineNanos, keyspace);
    }

    @Override
    public CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace) {
      return own.tick(deadlineNanos, keyspace);
    }

    @Override
    public long visibleIndex() {
      return own.visibleIndex();
    }
  }
}
