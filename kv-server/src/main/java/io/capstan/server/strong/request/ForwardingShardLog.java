package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.server.observability.stages.Wait;
import io.capstan.v1.Level;
import java.util.concurrent.CompletionStage;

/** A shard log that forwards to another one the calls that a subclass does not override. */
public abstract class ForwardingShardLog implements ShardLog {
  private final ShardLog own;

  protected ForwardingShardLog(ShardLog own) {
    this.own = own;
  }

  @Override
  public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
    return own.write(command, deadlineNanos);
  }

  @Override
  public CompletionStage<ReadPoint> readPoint(
      Level asked, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
    return own.readPoint(asked, floorIndex, boundMillis, deadlineNanos, keyspace);
  }

  @Override
  public CompletionStage<ReadPoint> followerReadPoint(long deadlineNanos, int keyspace) {
    return own.followerReadPoint(deadlineNanos, keyspace);
  }

  @Override
  public CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace) {
    return own.tick(deadlineNanos, keyspace);
  }

  @Override
  public CompletionStage<Long> refreshStalenessBound(long deadlineNanos) {
    return own.refreshStalenessBound(deadlineNanos);
  }

  @Override
  public CapstanException redirect(String reason) {
    return own.redirect(reason);
  }

  @Override
  public void requestFreshness() {
    own.requestFreshness();
  }

  @Override
  public long visibleIndex() {
    return own.visibleIndex();
  }

  @Override
  public long appliedIndex() {
    return own.appliedIndex();
  }

  @Override
  public Wait writeWait() {
    return own.writeWait();
  }

  @Override
  public Wait readWait(long floorIndex) {
    return own.readWait(floorIndex);
  }
}
