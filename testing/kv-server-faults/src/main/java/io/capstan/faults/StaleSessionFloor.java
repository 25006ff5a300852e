package io.capstan.faults;

import io.capstan.server.coordinator.ShardReplica;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.replication.log.ReadPoint;
import io.capstan.server.replication.log.ShardLog;
import io.capstan.server.replication.quorum.ReadResult;
import io.capstan.server.replication.quorum.ReplicaKey;
import io.capstan.server.replication.quorum.SliceQuorums;
import io.capstan.v1.Level;
import java.util.List;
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
  /** Called by the service loader. */
  public StaleSessionFloor() {}

  @Override
  public String name() {
    return "stale-session-floor";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), new Log(own.log()), own.rows());
  }

  @Override
  public SliceQuorums sliceQuorums(SliceQuorums own) {
    return new Quorums(own);
  }

  private static final class Log extends ForwardingShardLog {
    Log(ShardLog own) {
      super(own);
    }

    @Override
    public CompletionStage<ReadPoint> readPoint(
        Level asked, long floorIndex, long boundMillis, long deadlineNanos) {
      return super.readPoint(asked, 0, boundMillis, deadlineNanos);
    }
  }

  private static final class Quorums extends ForwardingSliceQuorums {
    Quorums(SliceQuorums own) {
      super(own);
    }

    @Override
    public CompletionStage<ReadResult> read(
        ReplicaKey key, List<String> nodes, int needed, SessionFloor floor, long deadlineNanos) {
      return super.read(key, nodes, needed, SessionFloor.NONE, deadlineNanos);
    }
  }
}
