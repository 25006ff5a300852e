package io.capstan.faults;

import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code unchecked-follower-reads}, which makes a follower serve STRONG reads without its
 * leadership check. The receipt still claims that the term was checked.
 *
 * <p>Violates linearizability: a distant or partitioned follower returns overwritten rows (reads.md
 * R31).
 */
public final class UncheckedFollowerReads implements BrokenMode {
  @Override
  public String name() {
    return "unchecked-follower-reads";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<ReadPoint> followerReadPoint(long deadlineNanos, int keyspace) {
            return readPoint(Level.LEVEL_EVENTUAL, 0, 0, deadlineNanos, keyspace)
                .thenCompose(local ->
                    local.byLeader()
                        ? super.followerReadPoint(deadlineNanos, keyspace)
                        : CompletableFuture.completedFuture(labeledStrong(local)));
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }

  private static ReadPoint labeledStrong(ReadPoint local) {
    return new ReadPoint(
        local.index(),
        local.term(),
        false,
        local.replicas(),
        ReadPoint.Path.TERM_CHECK,
        OptionalLong.of(0),
        local.waitedMicros());
  }
}
