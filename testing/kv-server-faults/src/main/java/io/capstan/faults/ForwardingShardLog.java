package io.capstan.faults;

import io.capstan.log.v1.Command;
import io.capstan.server.replication.log.ReadPoint;
import io.capstan.server.replication.log.ShardLog;
import io.capstan.server.replication.log.Written;
import io.capstan.v1.Level;
import java.util.concurrent.CompletionStage;

/** A shard log that forwards all calls to the real one. Subclasses inject bugs. */
abstract class ForwardingShardLog implements ShardLog {
  private final ShardLog own;

  ForwardingShardLog(ShardLog own) {
    this.own = own;
  }

  @Override
  public CompletionStage<Written> write(Command command, long deadlineNanos) {
    return own.write(command, deadlineNanos);
  }

  @Override
  public CompletionStage<ReadPoint> readPoint(
      Level asked, long floorIndex, long boundMillis, long deadlineNanos) {
    return own.readPoint(asked, floorIndex, boundMillis, deadlineNanos);
  }

  @Override
  public CompletionStage<ReadPoint> tick(long deadlineNanos) {
    return own.tick(deadlineNanos);
  }

  @Override
  public long visibleIndex() {
    return own.visibleIndex();
  }
}
