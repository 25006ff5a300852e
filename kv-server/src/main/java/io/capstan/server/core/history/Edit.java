package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.RowState;
import org.jspecify.annotations.Nullable;

/**
 * A pending change to one row in the next revision.
 *
 * @param before the current row, or null if there is none
 * @param value the new value, or null if the value is kept or the row is deleted
 */
record Edit(
    ByteString key,
    @Nullable RowState before,
    boolean deletes,
    @Nullable ByteString value,
    long lease)
    implements Edits {
  static Edit put(
      ByteString key, @Nullable RowState before, @Nullable ByteString value, long lease) {
    return new Edit(key, before, false, value, lease);
  }

  static Edit delete(ByteString key, @Nullable RowState before) {
    return new Edit(key, before, true, null, 0);
  }

  /** Returns the state of the row after a put. */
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
