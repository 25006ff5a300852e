package io.capstan.server.eventual.quorum;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.Token;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A summary of one replica's rows in some subranges of a slice, sent to another replica to obtain
 * the differences.
 *
 * @param start the inclusive lower bound; empty means unbounded
 * @param end the exclusive upper bound; empty means unbounded
 * @param rows a 32-bit hash of the key and stamp of each row
 */
public record KnownRows(
    int keyspaceIncarnation,
    int slice,
    Subranges subranges,
    ByteString start,
    ByteString end,
    Set<Integer> rows) {

  public KnownRows {
    rows = Set.copyOf(rows);
  }

  /** Returns a request for a versions-only page of the given subranges. */
  public static PageRequest page(
      int keyspaceIncarnation, int slice, Subranges subranges, ByteString start, ByteString end) {
    return new PageRequest(
            keyspaceIncarnation,
            List.of(slice),
            ByteString.EMPTY,
            start,
            end,
            ScanOrder.FORWARD,
            Limits.SCAN_ROWS_MAX,
            Limits.SCAN_BYTES_MAX,
            true)
        .of(subranges);
  }

  /** Summarizes a page that begins at {@code start}. */
  public static KnownRows of(
      int keyspaceIncarnation, int slice, Subranges subranges, ByteString start, RowPage page) {
    Set<Integer> rows = new HashSet<>();
    page.rows().forEach(entry -> rows.add(hash(entry)));
    ByteString end = page.next() == null ? ByteString.EMPTY : page.next();
    return new KnownRows(keyspaceIncarnation, slice, subranges, start, end, rows);
  }

  /** Returns the request with which the receiving replica reads the same range. */
  PageRequest page() {
    return page(keyspaceIncarnation, slice, subranges, start, end);
  }

  /** Returns the differences between this summary and a page of the same range. */
  Others others(RowPage page) {
    Set<Integer> missing = new HashSet<>(rows);
    List<RowPage.Entry> others = new ArrayList<>();
    for (RowPage.Entry entry : page.rows()) {
      if (!missing.remove(hash(entry))) {
        others.add(entry);
      }
    }
    return new Others(new RowPage(others, page.next()), missing);
  }

  public static int hash(RowPage.Entry entry) {
    byte[] stamp = LastWriteWins.stamp(entry.row()).toBytes();
    return (int) Token.of(entry.key().concat(ByteString.copyFrom(stamp)).toByteArray());
  }

  /**
   * The differences reported by the responding replica.
   *
   * @param rows the responder's rows that are not in the summary; only their keys and stamp times
   *     are meaningful, and {@code next} marks the end of the range covered
   * @param missing the hashes in the summary that the responder lacks; meaningless for rows beyond
   *     the range covered
   */
  public record Others(RowPage rows, Set<Integer> missing) {
    public Others {
      missing = Set.copyOf(missing);
    }

    /** Returns the first key that the response does not cover, or null if it covers the range. */
    public @Nullable ByteString next() {
      return rows.next();
    }
  }
}
