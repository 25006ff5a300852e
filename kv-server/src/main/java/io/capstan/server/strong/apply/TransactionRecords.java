package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.server.core.TransactionTable;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The storage of a {@link TransactionTable}. The on-disk key layout must never change: 0 for an
 * Intent or 1 for a CommitRecord, then the attempt's primary (4 bytes), start (8) and nonce (8),
 * big-endian.
 */
public final class TransactionRecords {
  private static final byte INTENT = 0;
  private static final byte COMMIT = 1;
  private static final int SUFFIX_BYTES = 1 + Integer.BYTES + 2 * Long.BYTES;
  private static final PageLimit PAGE = new PageLimit(1000, 4 << 20);

  private TransactionRecords() {}

  /** Reads all records of a shard. */
  public static void read(
      RowStore.View view,
      ShardKeys keys,
      Consumer<Intent> intents,
      Consumer<CommitRecord> commits) {
    for (RowStore.Entry row : view.entries(keys.transaction(ByteString.EMPTY), PAGE)) {
      if (RowKey.parse(row.key()).rest().byteAt(0) == INTENT) {
        intents.accept(RecordCodec.decode(row.key(), row.value(), Intent.parser()));
      } else {
        commits.accept(RecordCodec.decode(row.key(), row.value(), CommitRecord.parser()));
      }
    }
  }

  static void addTo(RowStore.Batch batch, ShardKeys keys, TransactionTable.Changes changes) {
    changes.intents().forEach((attempt, row) -> add(batch, key(keys, INTENT, attempt), row));
    changes.commits().forEach((attempt, row) -> add(batch, key(keys, COMMIT, attempt), row));
  }

  private static void add(RowStore.Batch batch, byte[] key, Optional<? extends MessageLite> row) {
    row.ifPresentOrElse(
        value -> batch.put(key, RecordCodec.encode(key, value)), () -> batch.delete(key));
  }

  private static byte[] key(ShardKeys keys, byte kind, AttemptId attempt) {
    ByteBuffer suffix =
        ByteBuffer.allocate(SUFFIX_BYTES)
            .put(kind)
            .putInt(attempt.getPrimary())
            .putLong(attempt.getBegun())
            .putLong(attempt.getNonce());
    return keys.transaction(ByteString.copyFrom(suffix.array())).toBytes();
  }
}
