package io.capstan.server.eventual.quorum;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A page of rows in scan order.
 *
 * @param next the first key after the page, or null if this is the last page
 */
public record RowPage(List<Entry> rows, @Nullable ByteString next) {
  public RowPage {
    rows = List.copyOf(rows);
  }

  /** A row and its user key. */
  public record Entry(ByteString key, Row row) {
    public int bytes() {
      return key.size() + row.payload().size();
    }
  }

  /** Returns the approximate in-memory size of the rows. */
  public long bytes() {
    long bytes = 0;
    for (Entry entry : rows) {
      bytes += entry.bytes();
    }
    return bytes;
  }

  long footprint() {
    long bytes = 0;
    for (Entry entry : rows) {
      bytes += entry.key().size() + Footprints.of(entry.row());
    }
    return bytes;
  }

  /**
   * Merges several replicas' pages, keeping the newest row of each key. The result ends where the
   * first of those pages ends.
   *
   * @param pages pages with the same start key, in the given order
   * @param rowsMax the maximum number of rows; at least 1
   * @param bytesMax the size at which the page ends early, after at least one row
   */
  public static RowPage merge(
      Collection<RowPage> pages, ScanOrder order, int rowsMax, long bytesMax) {
    ByteString end =
        pages.stream()
            .flatMap(page -> Stream.ofNullable(page.next()))
            .min(order.comparator())
            .orElse(null);
    List<Entry> rows = new ArrayList<>();
    long bytes = 0;
    for (Map.Entry<ByteString, Row> row : before(end, pages, order).entrySet()) {
      if (rows.size() == rowsMax || bytes >= bytesMax) {
        return new RowPage(rows, row.getKey());
      }
      Entry entry = new Entry(row.getKey(), row.getValue());
      rows.add(entry);
      bytes += entry.bytes();
    }
    return new RowPage(rows, end);
  }

  private static NavigableMap<ByteString, Row> before(
      @Nullable ByteString end, Collection<RowPage> pages, ScanOrder order) {
    NavigableMap<ByteString, Row> merged = new TreeMap<>(order.comparator());
    for (RowPage page : pages) {
      for (Entry entry : page.rows()) {
        merged.merge(entry.key(), entry.row(), (a, b) -> LastWriteWins.merge(a, b).row());
      }
    }
    return end == null ? merged : merged.headMap(end, false);
  }
}
