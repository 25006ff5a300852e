package io.capstan.faults;

import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.util.concurrent.CompletionStage;

/**
 * A log that gives a follower no STRONG read points. Every snapshot then needs the calls to the
 * leaders, which a fault can alter.
 */
final class LeaderOnlyReads extends ForwardingShardLog {
  private LeaderOnlyReads(ShardLog own) {
    super(own);
  }

  static ShardReplica of(ShardReplica own) {
    return new ShardReplica(own.shard(), new LeaderOnlyReads(own.log()), own.rows());
  }

  @Override
  public CompletionStage<ReadPoint> followerReadPoint(long deadlineNanos, int keyspace) {
    return readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos, keyspace);
  }
}
