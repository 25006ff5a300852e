package io.capstan.server.core.quorum;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.version.Stamp;

/**
 * The tombstone that replaces an expired value, either to free its space (tombstones.md Q4) or
 * because a reader found a register expired (Q8). Unlike the tombstone of a client's delete, it has
 * a nonzero expiry. Its stamp immediately follows the value's, so it supersedes no other write.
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

  public static boolean is(Row row) {
    return row.isDeleted() && row.expiryMillis() != 0;
  }

  /** Returns true if {@code row} is the expiry mark of {@code expired}. */
  public static boolean isOf(Row expired, Row row) {
    return is(row) && LastWriteWins.isDeletionOf(row, expired);
  }

  /**
   * Returns the expiry of a plain value, or {@link Long#MAX_VALUE} if no mark ever replaces the
   * row.
   */
  public static long dueMillis(Row row) {
    return row.flags() == 0 && row.expiryMillis() != 0 ? row.expiryMillis() : Long.MAX_VALUE;
  }

  /**
   * Returns the stamp of the write that a row represents: for a mark, that of the expired value.
   */
  public static Stamp stampOfWrite(Row row) {
    Stamp stamp = LastWriteWins.stamp(row);
    return is(row) && stamp.sequence() > 0
        ? new Stamp(stamp.time(), stamp.writerHigh(), stamp.writerLow(), stamp.sequence() - 1)
        : stamp;
  }
}
