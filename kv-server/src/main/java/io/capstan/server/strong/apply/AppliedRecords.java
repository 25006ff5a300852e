package io.capstan.server.strong.apply;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Accessors for the stored record of a shard's applied log position. */
public final class AppliedRecords {
  private AppliedRecords() {}

  /** Returns the shard's applied record, or empty if the shard has applied nothing. */
  public static Optional<AppliedRecord> read(RowStore.View view, ShardKeys keys) {
    return read(view::get, keys);
  }

  static Optional<AppliedRecord> read(Function<byte[], byte @Nullable []> lookup, ShardKeys keys) {
    byte[] key = keys.applied().toBytes();
    return Optional.ofNullable(lookup.apply(key))
        .map(value -> RecordCodec.decode(key, value, AppliedRecord.parser()));
  }

  static LogPosition position(AppliedRecord row) {
    return new LogPosition(row.getTerm(), row.getIndex());
  }
}
