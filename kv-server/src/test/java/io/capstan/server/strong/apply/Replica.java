package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.Row;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A test driver for one replica of a shard. Digests are computed on the calling thread. */
public final class Replica {
  public static final long TERM = 1;
  public static final ShardKeys KEYS = new ShardKeys(3);
  public static final int KEYSPACE = 5;

  public final DigestMarks marks;
  public final ShardApplier applier;
  public final ShardRows rows;
  private final ShardRows kept;

  /** Restores the replica from the store. */
  public Replica(RowStore store) {
    marks = new DigestMarks(store, KEYS, Runnable::run);
    applier = new ShardApplier(store, KEYS, marks);
    rows = new ShardRows(store, KEYS, applier::hasDropped, new ChangeWaiters());
    kept = new ShardRows(store, KEYS, none -> false, new ChangeWaiters());
    applier.restore();
  }

  public long index() {
    return applier.position().index();
  }

  /** Applies one entry at the next index; the first one is 1. */
  public List<WriteOutcome> apply(ShardEntry entry) {
    LogPosition next = new LogPosition(TERM, Math.max(1, index() + 1));
    return applier.apply(next, encoded(entry)).outcomes();
  }

  public List<WriteOutcome> apply(Command... commands) {
    return apply(Commands.entry(0, commands));
  }

  public WriteOutcome one(Command command) {
    return apply(command).get(0);
  }

  public long openSession() {
    return one(Commands.openSession()).getNumber();
  }

  public @Nullable String get(String key) {
    return get(KEYSPACE, key);
  }

  /** Returns the stored, unexpired value, even if its keyspace was dropped. */
  public @Nullable String get(int keyspace, String key) {
    Row row = kept.get(keyspace, ByteString.copyFromUtf8(key));
    return row == null ? null : row.payload().toStringUtf8();
  }

  /** Applies a mark, and returns the digest at that position. */
  public Digest digest() {
    CompletableFuture<Digest> digest = marks.arm(99);
    apply(Commands.mark(99));
    return digest.join();
  }

  static ByteBuffer encoded(ShardEntry entry) {
    return ByteBuffer.wrap(EntryCodec.encode(entry));
  }
}
