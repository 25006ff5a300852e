package io.capstan.server.core.quorum;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;

/**
 * The tombstone that replaces a register after a reader finds it expired (protocols.md Q8). Unlike
 * the tombstone of a client's delete, it has a nonzero expiry.
 */
public final class ExpiryMark {
  private ExpiryMark() {}

  public static Row of(Row expired) {
    return new Row(
        Row.DELETED,
        expired.expiryMillis(),
        LastWriteWins.deletionOf(expired).version(),
        ByteString.EMPTY);
  }

  static boolean is(Row row) {
    return row.isDeleted() && row.expiryMillis() != 0;
  }

  /** Returns true if {@code row} is the expiry mark of {@code expired}. */
  static boolean isOf(Row expired, Row row) {
    return is(row) && LastWriteWins.isDeletionOf(row, expired);
  }
}
