package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Row;
import io.capstan.server.log.LogPosition;
import io.capstan.server.node.Substitutes;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.ChangeWaiters;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import io.capstan.v1.Shard;
import io.capstan.version.LogVersion;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A correct and a broken replica of a STRONG shard, over the same fake log. */
final class OneReplica {
  static final int KEYSPACE = 1;
  private static final long DEADLINE = Long.MAX_VALUE;

  final FakeLog log = new FakeLog();
  private final RowStore store = new MemoryRowStore();
  final ShardReplica correct =
      new ShardReplica(
          Shard.getDefaultInstance(),
          log,
          new ShardRows(store, new ShardKeys(0), incarnation -> false, new ChangeWaiters()));
  final ShardReplica broken;

  OneReplica(Substitutes mode) {
    broken = mode.strongReplica(correct);
  }

  /** Stores a row as if the log had applied it. */
  void row(String key, String value) {
    byte[] diskKey = new ShardKeys(0).row(KEYSPACE, bytes(key)).toBytes();
    Row row = Row.of(new LogVersion(FakeLog.APPLIED, 0), bytes(value));
    store.write(new RowStore.Batch().put(diskKey, RowCodec.encode(diskKey, row)));
  }

  /** Returns a pack that puts one value under each key. */
  static Command pack(String value, String... keys) {
    var pack = Command.newBuilder().setKeyspaceIncarnation(KEYSPACE);
    for (String key : keys) {
      pack.getPutsBuilder().addKeys(bytes(key)).addValues(bytes(value));
    }
    return pack.build();
  }

  static Command command(Write.Builder write) {
    return Command.newBuilder()
        .setKeyspaceIncarnation(KEYSPACE)
        .setSession(7)
        .setSequence(3)
        .setFirstIncomplete(2)
        .setWrite(write)
        .build();
  }

  static Command put(String key, String value) {
    return command(Write.newBuilder().setKey(bytes(key)).setPut(bytes(value)));
  }

  static CompletionStage<CommandResult> write(ShardReplica replica, Command command) {
    return replica.log().write(command, DEADLINE);
  }

  /** Completes the first write with the given outcome. */
  void answer(WriteOutcome outcome) {
    log.answers
        .get(0)
        .complete(new CommandResult(outcome, new LogPosition(1, FakeLog.APPLIED + 1)));
  }

  /** Returns the value of a key, or null if it is absent. */
  static @Nullable String value(ShardReplica replica, String key) {
    Row row = replica.rows().get(KEYSPACE, bytes(key));
    return row == null ? null : row.payload().toStringUtf8();
  }

  /** Returns the failure of a read at the level, or null if it is served. */
  static @Nullable Failure refusal(ShardReplica replica, Level level, long floor) {
    return replica
        .log()
        .readPoint(level, floor, 0, DEADLINE, 1)
        .handle((point, failure) -> failure == null ? null : CapstanException.from(failure))
        .thenApply(refusal -> refusal == null ? null : refusal.failure())
        .toCompletableFuture()
        .join();
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
