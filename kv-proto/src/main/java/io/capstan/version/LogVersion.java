package io.capstan.version;

import io.capstan.util.BigEndian;
import java.util.Comparator;

/**
 * The version of a row in a STRONG keyspace: the position of its write in the shard's Raft log.
 *
 * @param index the non-negative index of the log entry
 * @param position the zero-based position of the command in that entry
 */
public record LogVersion(long index, int position) implements Version, Comparable<LogVersion> {
  /** The base-2 logarithm of the maximum number of commands in a log entry. */
  public static final int POSITION_BITS = 10;

  static final byte KIND = 1;
  static final int BYTES = 1 + Long.BYTES + Integer.BYTES;

  private static final Comparator<LogVersion> ORDER =
      Comparator.comparingLong(LogVersion::index).thenComparingInt(LogVersion::position);

  public LogVersion {
    if (index < 0 || position < 0) {
      throw new IllegalArgumentException("log version " + index + "." + position + " is negative");
    }
  }

  /**
   * Returns a single number that orders the versions of a shard, with the position in the lowest
   * {@value #POSITION_BITS} bits.
   *
   * @throws IllegalStateException if the index or position is too large to occur in a shard's log
   */
  public long number() {
    if (index > Long.MAX_VALUE >> POSITION_BITS || position >= 1 << POSITION_BITS) {
      throw new IllegalStateException("log version " + index + "." + position + " has no number");
    }
    return index << POSITION_BITS | position;
  }

  static LogVersion decode(byte[] bytes) {
    return new LogVersion(BigEndian.getLong(bytes, 1), BigEndian.getInt(bytes, 1 + Long.BYTES));
  }

  @Override
  public byte[] toBytes() {
    byte[] bytes = new byte[BYTES];
    bytes[0] = KIND;
    BigEndian.putLong(bytes, 1, index);
    BigEndian.putInt(bytes, 1 + Long.BYTES, position);
    return bytes;
  }

  @Override
  public int compareTo(LogVersion other) {
    return ORDER.compare(this, other);
  }
}
