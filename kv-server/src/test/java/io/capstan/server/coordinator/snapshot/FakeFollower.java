package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.Command;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import io.capstan.v1.Shard;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A replica with real rows, whose entries and read points come from a test. */
final class FakeFollower implements ShardLog {
  /** The read points that have been requested and not yet granted. */
  final Queue<CompletableFuture<ReadPoint>> checks = new ArrayDeque<>();

  final ShardRows rows;
  private final Shard shard;
  private final ShardApplier applier;
  private long index;

  FakeFollower(Shard shard, RowStore store) {
    ShardKeys keys = new ShardKeys(shard.getId());
    this.shard = shard;
    this.applier = new ShardApplier(store, keys, new DigestMarks(store, keys, Runnable::run));
    this.rows = new ShardRows(store, keys, applier);
    applier.restore();
  }

  ShardReplica replica() {
    return new ShardReplica(shard, this, rows);
  }

  void apply(Command command) {
    byte[] entry = EntryCodec.encode(Commands.entry(0, command));
    var unused = applier.apply(new LogPosition(1, ++index), ByteBuffer.wrap(entry));
  }

  /** Grants the oldest requested read point. */
  void confirm() {
    var path = ReadPoint.Path.TERM_CHECK;
    checks
        .remove()
        .complete(new ReadPoint(index, 1, false, List.of(), path, OptionalLong.of(0), 0));
  }

  @Override
  public CompletionStage<ReadPoint> followerReadPoint(long deadlineNanos, int keyspace) {
    CompletableFuture<ReadPoint> check = new CompletableFuture<>();
    checks.add(check);
    return check;
  }

  @Override
  public CompletionStage<ReadPoint> readPoint(
      Level asked, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long visibleIndex() {
    return index;
  }
}
