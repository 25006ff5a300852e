package io.capstan.server.eventual.merkle;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;

/**
 * The facts about a stored, plain value that suffice to replace or remove it.
 *
 * @param writtenMillis the time of the row's stamp
 * @param expiryMillis the time at which the row expires, or 0 for never
 * @param sum the row's contribution to its Merkle tree
 * @param valueBytes the size of the value, which may be rounded down
 */
public record RowSummary(long writtenMillis, long expiryMillis, SliceSum sum, int valueBytes) {
  public static RowSummary of(Row row, SliceSum sum) {
    return new RowSummary(millisOf(row), row.expiryMillis(), sum, row.payload().size());
  }

  /** Returns true if the other row is certainly later. Within a millisecond, that is unknown. */
  public boolean precedes(Row other) {
    return writtenMillis < millisOf(other);
  }

  /** Returns a row with the same times, but neither the value nor the exact stamp. */
  public Row header() {
    Stamp time = new Stamp(HybridTime.ofMillis(writtenMillis), 0, 0, 0);
    return new Row(0, expiryMillis, time, ByteString.EMPTY);
  }

  private static long millisOf(Row row) {
    return LastWriteWins.stamp(row).time().millis();
  }
}
