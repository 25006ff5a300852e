package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.ChangeRecord;
import io.capstan.log.v1.RowState;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.RowRevision;
import org.jspecify.annotations.Nullable;

/**
 * Range reads as of a position in the history. A row's state at a position is the state replaced by
 * its first change at or after that position, or its current state if there is no such change.
 *
 * <p>The index by key is sparse, because a random insert is the most expensive part of a put. A
 * read starts at the next indexed change, or at the current row, and undoes the few puts before it.
 * Each of them is the first change of its revision, so the row's revision locates it.
 */
public final class RangeReads {
  /** The maximum number of keys examined per page, including those with no row at the position. */
  private static final int KEYS_MAX = 10_000;

  private final HistoryView view;
  private final Range range;
  private final Position at;
  private final long bytesMax;
  private final int rowsMax;
  private final RangeResult.Builder page = RangeResult.newBuilder();
  private long bytes;
  private int keys;

  /** In a historical read, the next key that currently has a row. */
  private @Nullable ByteString present;

  private RangeReads(HistoryView view, Range range, Position at, long bytesMax) {
    this.view = view;
    this.range = range;
    this.at = at;
    this.bytesMax = bytesMax;
    int defaultLimit = range.getCountOnly() ? KEYS_MAX : Limits.SCAN_ROWS_MAX;
    this.rowsMax = range.getLimit() == 0 ? defaultLimit : range.getLimit();
  }

  /** Returns one page of a range. May throw REVISION_COMPACTED or REVISION_AHEAD. */
  public static RangeResult page(HistoryView view, Range range) {
    return page(view, range, end(view), Limits.SCAN_BYTES_MAX);
  }

  /**
   * Returns one page of a range that is read within a transaction.
   *
   * @param now the position to read at, unless the range specifies one
   * @param bytesMax the page size at which no more rows are added
   */
  static RangeResult page(HistoryView view, Range range, Position now, long bytesMax) {
    check(view, range);
    Position at =
        switch (range.getAtCase()) {
          case REVISION -> HistoryKeys.position(range.getRevision() + 1, 0);
          case BEFORE -> range.getBefore();
          case AT_NOT_SET -> now;
        };
    view.requireKept(at.getRevision());
    return new RangeReads(view, range, at, bytesMax).read();
  }

  /** Rejects a range whose revision is compacted or in the future. */
  static void check(HistoryView view, Range range) {
    if (range.hasRevision()) {
      view.requireKept(range.getRevision());
      view.requireReached(range.getRevision());
    } else if (range.hasBefore()) {
      view.requireKept(range.getBefore().getRevision());
      view.requireReached(
          range.getBefore().getRevision() - (range.getBefore().getChange() == 0 ? 1 : 0));
    }
  }

  /** Returns the position after the latest revision. */
  static Position end(HistoryView view) {
    return HistoryKeys.position(view.head().getRevision() + 1, 0);
  }

  private RangeResult read() {
    KeyRange wanted = range.getKeys();
    if (KeyRanges.isOne(wanted)) {
      var unused = take(wanted.getStart(), rowAtPosition(wanted.getStart()));
    } else if (isNow()) {
      readNow(wanted);
    } else {
      ByteString key = firstKey(wanted.getStart());
      while (key != null && take(key, rowAtPosition(key))) {
        key = firstKey(KeyRanges.successor(key));
      }
    }
    return page.build();
  }

  private boolean isNow() {
    return at.getRevision() > view.head().getRevision();
  }

  private void readNow(KeyRange wanted) {
    ByteString from = HistoryKeys.row(wanted.getStart());
    int step = Math.min(rowsMax, Limits.SCAN_ROWS_MAX) + 1;
    for (Keyed<RowState> row :
        view.records().scan(from, HistoryKeys.rowsEnd(wanted), step, RowState.parser())) {
      if (!take(HistoryKeys.keyOfRow(row.key()), row.value())) {
        return;
      }
    }
  }

  /** Adds a row to the page. If it is full, returns false and starts the next page at this key. */
  private boolean take(ByteString key, @Nullable RowState row) {
    boolean full = row != null && (page.getCount() == rowsMax || bytes >= bytesMax);
    if (full || keys++ == KEYS_MAX) {
      page.setNext(
          range.toBuilder().setKeys(range.getKeys().toBuilder().setStart(key)).setBefore(at));
      return false;
    }
    if (row != null) {
      page.setCount(page.getCount() + 1);
      if (!range.getCountOnly()) {
        boolean withValue = !range.getKeysOnly();
        RowRevision found =
            isNow() ? view.currentRow(key, row, withValue) : view.row(key, row, withValue);
        page.addRows(found);
        bytes += found.getSerializedSize();
      }
    }
    return true;
  }

  /** Returns the first key from {@code from} on that has a row or an indexed change, or null. */
  private @Nullable ByteString firstKey(ByteString from) {
    Records records = view.records();
    KeyRange wanted = range.getKeys();
    // Seek again only after passing the cached key, because a seek may skip many deleted rows.
    if (keys == 0 || (present != null && KeyRanges.ORDER.compare(present, from) < 0)) {
      Keyed<RowState> row =
          records.first(HistoryKeys.row(from), HistoryKeys.rowsEnd(wanted), RowState.parser());
      present = row == null ? null : HistoryKeys.keyOfRow(row.key());
    }
    ByteString to =
        present == null ? HistoryKeys.changesByKeyEnd(wanted) : HistoryKeys.changesOf(present);
    Keyed<ChangeRecord> change =
        records.first(HistoryKeys.changesOf(from), to, ChangeRecord.parser());
    return change == null ? present : HistoryKeys.keyOfChange(change.key());
  }

  private @Nullable RowState rowAtPosition(ByteString key) {
    if (isNow()) {
      return view.latest(key);
    }
    long firstUndone = at.getChange() == 0 ? at.getRevision() : at.getRevision() + 1;
    RowState row = rowBeforeIndexedChange(key);
    while (row != null && row.getModified() >= firstUndone) {
      row = before(view.firstChange(row.getModified()));
    }
    return row;
  }

  private @Nullable RowState rowBeforeIndexedChange(ByteString key) {
    Keyed<ChangeRecord> change =
        view.records()
            .first(
                HistoryKeys.changeOf(key, at),
                KeyRanges.prefixEnd(HistoryKeys.changesOf(key)),
                ChangeRecord.parser());
    return change == null ? view.latest(key) : before(change.value());
  }

  private static @Nullable RowState before(ChangeRecord change) {
    return change.hasBefore() ? change.getBefore() : null;
  }
}
