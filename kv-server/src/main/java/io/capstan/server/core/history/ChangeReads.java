package io.capstan.server.core.history;

import io.capstan.limits.Limits;
import io.capstan.log.v1.ChangeRecord;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import java.util.ArrayList;
import java.util.List;

/** Reads of a history's changes in revision order. */
public final class ChangeReads {
  /** The maximum number of changes examined per page, including those outside the key range. */
  private static final int EXAMINED_MAX = 10_000;

  private static final int STEP = 256;

  private ChangeReads() {}

  /** Returns one page of changes without waiting for new ones. May throw REVISION_COMPACTED. */
  public static ChangesResult page(HistoryView view, ReadChanges request) {
    Position end = RangeReads.end(view);
    ChangesResult.Builder page = ChangesResult.newBuilder().setRevision(view.head().getRevision());
    Position from = request.hasFrom() ? request.getFrom() : end;
    view.requireKept(from.getRevision());
    if (from.getRevision() >= end.getRevision()) {
      return page.setNext(from).build();
    }
    List<Change> changes = new ArrayList<>();
    long bytes = 0;
    int examined = 0;
    for (Keyed<ChangeRecord> stored : from(view, from)) {
      if (changes.size() == Limits.SCAN_ROWS_MAX
          || bytes >= Limits.SCAN_BYTES_MAX
          || examined++ == EXAMINED_MAX) {
        end = endOfPage(from, HistoryKeys.positionOfChange(stored.key()), changes);
        break;
      }
      if (KeyRanges.contains(request.getKeys(), stored.value().getKey())) {
        Change change = toChange(view, stored, request.getWantBefore());
        changes.add(change);
        bytes += change.getSerializedSize();
      }
    }
    return page.addAllChanges(changes).setNext(end).build();
  }

  static Iterable<Keyed<ChangeRecord>> from(HistoryView view, Position from) {
    return view.records()
        .scan(HistoryKeys.change(from), HistoryKeys.CHANGES_END, STEP, ChangeRecord.parser());
  }

  /**
   * Returns the start of the next page. Removes a partial last revision from {@code changes},
   * unless it is the page's first revision.
   */
  private static Position endOfPage(Position from, Position reached, List<Change> changes) {
    if (reached.getRevision() == from.getRevision()) {
      return reached;
    }
    changes.removeIf(change -> change.getRevision() == reached.getRevision());
    return HistoryKeys.position(reached.getRevision(), 0);
  }

  private static Change toChange(HistoryView view, Keyed<ChangeRecord> stored, boolean wantBefore) {
    ChangeRecord change = stored.value();
    Change.Builder builder =
        Change.newBuilder()
            .setRevision(HistoryKeys.positionOfChange(stored.key()).getRevision())
            .setKey(change.getKey())
            .setBeforeKnown(wantBefore);
    if (change.hasAfter()) {
      builder.setAfter(view.row(change.getKey(), change.getAfter(), true));
    }
    if (wantBefore && change.hasBefore()) {
      builder.setBefore(view.row(change.getKey(), change.getBefore(), true));
    }
    return builder.build();
  }
}
