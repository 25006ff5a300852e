package io.capstan.faults;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code local-strong-reads}, which makes a leader serve STRONG reads locally without
 * confirming its leadership. A former leader continues to do so until it learns of a new one. The
 * receipt still claims that the term was checked.
 *
 * <p>Violates linearizability: a partitioned or paused leader returns rows that its successor has
 * overwritten (reads.md R1).
 */
public final class LocalStrongReads implements BrokenMode {
  @Override
  public String name() {
    return "local-strong-reads";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), new Log(own.log()), own.rows());
  }

  private static final class Log extends ForwardingShardLog {
    private volatile boolean wasLastLeader;

    Log(ShardLog own) {
      super(own);
    }

    @Override
    public CompletionStage<ReadPoint> readPoint(
        Level asked, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
      if (asked != Level.LEVEL_STRONG) {
        return super.readPoint(asked, floorIndex, boundMillis, deadlineNanos, keyspace);
      }
      return super.readPoint(Level.LEVEL_EVENTUAL, 0, 0, deadlineNanos, keyspace)
          .thenCompose(local -> unconfirmedRead(local, deadlineNanos, keyspace));
    }

    private CompletionStage<ReadPoint> unconfirmedRead(
        ReadPoint local, long deadlineNanos, int keyspace) {
      if (local.byLeader()) {
        wasLastLeader = true;
        return CompletableFuture.completedFuture(labeledStrong(local));
      }
      return super.readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos, keyspace)
          .exceptionallyCompose(failure -> asIfLeading(local, CapstanException.from(failure)));
    }

    private CompletionStage<ReadPoint> asIfLeading(ReadPoint local, CapstanException refusal) {
      String leader = refusal.error().getTryNode();
      // A leader that has stepped down still reports itself as the leader until the next term.
      boolean another = !leader.isEmpty() && !local.replicas().contains(leader);
      wasLastLeader &= !another;
      return wasLastLeader && refusal.failure() == Failure.NOT_LEADER
          ? CompletableFuture.completedFuture(labeledStrong(local))
          : CompletableFuture.failedFuture(refusal);
    }

    private static ReadPoint labeledStrong(ReadPoint local) {
      return new ReadPoint(
          local.index(),
          local.term(),
          true,
          local.replicas(),
          ReadPoint.Path.TERM_CHECK,
          OptionalLong.of(0),
          local.waitedMicros());
    }
  }
}
