package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.DeleteRange;
import io.capstan.server.core.history.Records;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one shard as its commands see and change them, earlier commands' changes included.
 */
public interface Rows {
  /** Null: no row. */
  @Nullable Row get(int keyspaceIncarnation, ByteString key);

  void change(int keyspaceIncarnation, ByteString key, Effect effect);

  /**
   * Takes away rows that are gone from this shard time on: of each keyspace in the order of their
   * expiry, keyspace by keyspace, until there are no more or so many are taken. Comes before the
   * entry's commands.
   */
  void expire(long shardTimeMillis, int rowsMax);

  /**
   * Takes away the first rows of a range, at most so many, and those that have expired with them.
   *
   * @param rowsMax at least 1
   */
  Removed removeRange(
      int keyspaceIncarnation, DeleteRange range, long shardTimeMillis, int rowsMax);

  /**
   * What was taken away of a range.
   *
   * @param rows those that had not expired
   * @param next where the rest of the range begins; empty: nothing is left
   */
  record Removed(long rows, ByteString next) {}

  /** The history of a keyspace, which changes with the rows. */
  Records.Writable history(int keyspaceIncarnation);

  /** Takes away every row of that life of a keyspace, and its history. */
  void drop(int keyspaceIncarnation);
}
