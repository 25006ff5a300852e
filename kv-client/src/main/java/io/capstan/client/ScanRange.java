package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Scan;

/**
 * The key range, order and paging of a scan. Keys are compared as unsigned bytes.
 *
 * @param prefix the required key prefix, or empty for any key
 * @param start the inclusive lower bound, or empty for none
 * @param end the exclusive upper bound, or empty for none
 * @param limit the maximum total number of rows, or 0 for no limit
 * @param keysOnly whether to omit values
 * @param pageRows the maximum number of rows per page, from 1 to {@link Limits#SCAN_ROWS_MAX}
 * @param reverse whether to scan in descending order; the bounds keep their meaning
 */
public record ScanRange(
    ByteString prefix,
    ByteString start,
    ByteString end,
    long limit,
    boolean keysOnly,
    int pageRows,
    boolean reverse) {
  static final int PAGE_ROWS = 256;

  private static final ScanRange ALL =
      new ScanRange(ByteString.EMPTY, ByteString.EMPTY, ByteString.EMPTY, 0, false, PAGE_ROWS);

  public ScanRange {
    if (limit < 0) {
      throw new IllegalArgumentException("a scan's limit must be at least 0, not " + limit);
    }
    if (pageRows < 1 || pageRows > Limits.SCAN_ROWS_MAX) {
      throw new IllegalArgumentException(
          "a page must have 1 to " + Limits.SCAN_ROWS_MAX + " rows, not " + pageRows);
    }
  }

  /** Creates a range that is scanned in ascending order. */
  public ScanRange(
      ByteString prefix,
      ByteString start,
      ByteString end,
      long limit,
      boolean keysOnly,
      int pageRows) {
    this(prefix, start, end, limit, keysOnly, pageRows, false);
  }

  public static ScanRange all() {
    return ALL;
  }

  public static ScanRange prefix(byte[] prefix) {
    return new ScanRange(
        ByteString.copyFrom(prefix), ByteString.EMPTY, ByteString.EMPTY, 0, false, PAGE_ROWS);
  }

  public ScanRange from(byte[] start) {
    return new ScanRange(
        prefix, ByteString.copyFrom(start), end, limit, keysOnly, pageRows, reverse);
  }

  public ScanRange to(byte[] end) {
    return new ScanRange(
        prefix, start, ByteString.copyFrom(end), limit, keysOnly, pageRows, reverse);
  }

  /**
   * Returns a range that resumes an earlier scan. That scan must have had the same prefix,
   * direction and final bound: the end, or the start if reversed.
   *
   * @throws CapstanException INVALID_ARGUMENT if the position comes from a different range
   */
  public ScanRange from(ScanPosition position) {
    if (!position.isOf(this)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the position comes from a scan with a different prefix, %s or order; use the same ones as that scan"
              .formatted(reverse ? "start" : "end"));
    }
    ByteString key = position.key();
    return reverse
        ? new ScanRange(prefix, start, key, limit, keysOnly, pageRows, true)
        : new ScanRange(prefix, key, end, limit, keysOnly, pageRows);
  }

  /** Returns the request for the rows from a bound on: the start, or the end if reversed. */
  Scan.Builder request(ByteString bound, int rows) {
    return Scan.newBuilder()
        .setPrefix(prefix)
        .setStart(reverse ? start : bound)
        .setEnd(reverse ? bound : end)
        .setLimit(rows)
        .setKeysOnly(keysOnly);
  }

  KeyRange keys() {
    return KeyRanges.of(prefix, start, end);
  }

  public ScanRange pageRows(int pageRows) {
    return new ScanRange(prefix, start, end, limit, keysOnly, pageRows, reverse);
  }

  public ScanRange limit(long limit) {
    return new ScanRange(prefix, start, end, limit, keysOnly, pageRows, reverse);
  }

  public ScanRange keysOnly(boolean keysOnly) {
    return new ScanRange(prefix, start, end, limit, keysOnly, pageRows, reverse);
  }

  /** Returns a copy that scans in descending order if {@code reverse}, otherwise ascending. */
  public ScanRange reverse(boolean reverse) {
    return new ScanRange(prefix, start, end, limit, keysOnly, pageRows, reverse);
  }
}
