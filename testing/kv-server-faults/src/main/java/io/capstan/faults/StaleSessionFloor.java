package io.capstan.faults;

import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code stale-session-floor}, which makes SESSION reads ignore the session token. In
 * STRONG keyspaces, the replica returns its current rows. In EVENTUAL keyspaces, the first R
 * replicas serve a point read, and scans are unaffected.
 *
 * <p>Violates read-your-writes, monotonic reads and writes-follow-reads for a session that reaches
 * a lagging replica.
 */
public final class StaleSessionFloor implements BrokenMode {
  @Override
  public String name() {
    return "stale-session-floor";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<ReadPoint> readPoint(
              Level asked, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
            return super.readPoint(asked, 0, boundMillis, deadlineNanos, keyspace);
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }

  @Override
  public SliceQuorums sliceQuorums(SliceQuorums own) {
    return new ForwardingSliceQuorums(own) {
      @Override
      public CompletionStage<ReadResult> read(
          ReplicaKey key,
          QuorumRule needed,
          QuorumRule settled,
          SessionFloor floor,
          long deadlineNanos) {
        return super.read(key, needed, settled, SessionFloor.NONE, deadlineNanos);
      }
    };
  }
}
