package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.RowState;
import org.jspecify.annotations.Nullable;

/**
 * What is to become of one row in the next revision.
 *
 * @param before null: there is no row
 * @param value null: it stays, or the row is deleted
 */
record Edit(
    ByteString key,
    @Nullable RowState before,
    boolean deletes,
    @Nullable ByteString value,
    long lease) {
  static Edit put(
      ByteString key, @Nullable RowState before, @Nullable ByteString value, long lease) {
    return new Edit(key, before, false, value, lease);
  }

  static Edit delete(ByteString key, @Nullable RowState before) {
    return new Edit(key, before, true, null, 0);
  }

  /** The row after a put. */
  RowState after(long revision) {
    return RowState.newBuilder()
        .setCreated(before == null ? revision : before.getCreated())
        .setModified(revision)
        .setWrites(before == null ? 1 : before.getWrites() + 1)
        .setLease(lease)
        .setValueRevision(value == null && before != null ? before.getValueRevision() : revision)
        .build();
  }
}
