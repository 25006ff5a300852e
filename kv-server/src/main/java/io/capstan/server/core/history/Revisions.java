package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.ChangeRecord;
import io.capstan.log.v1.EmptyRecord;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.RowState;
import io.capstan.log.v1.ValueRecord;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.Position;
import io.capstan.v1.Retention;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** The writer that appends revisions and trims old ones. Confined to the apply thread. */
final class Revisions {
  /** The minimum retention, because a transaction's reads and a watcher's page lag the write. */
  static final long KEPT_MILLIS_MIN = 10_000;

  private static final long TRIM_EVERY_MILLIS = 1_000;
  private static final int TRIMMED_AT_ONCE = 1_000;

  /**
   * The change index from which trimming records its place, so that it does not step over its own
   * tombstones. No revision of release 2 is this large, so its replicas keep the same state.
   */
  private static final int RESUMED_CHANGE_MIN = 2 * Limits.TRANSACTION_ROWS_MAX;

  /** The interval of the indexed puts of a row, which bounds the lookups of a historical read. */
  private static final int INDEXED_EVERY = 8;

  private final Records.Writable records;
  private final HistoryHead.Builder head;
  private final long timeMillis;
  private final List<ByteString> changedKeys = new ArrayList<>();
  private final Budget budget;
  private final boolean sparseIndex;
  private boolean deferred;

  /** Creates the writer for one log entry, at that entry's lease time. */
  Revisions(
      Records.Writable records,
      HistoryHead.Builder head,
      long timeMillis,
      Budget budget,
      boolean sparseIndex) {
    this.sparseIndex = sparseIndex;
    this.budget = budget;
    this.records = records;
    this.head = head;
    this.timeMillis = timeMillis;
  }

  HistoryView view() {
    return new HistoryView(records, head.build());
  }

  /** Returns true if a bulk deletion was added. */
  boolean hasDeferred() {
    return deferred;
  }

  /** Returns the keys changed by all revisions added so far, except by bulk deletions. */
  List<ByteString> changedKeys() {
    return changedKeys;
  }

  /** Adds one revision with edits to distinct keys. Does nothing if there are no edits. */
  void add(List<? extends Edits> edits, History.LatestValues latest) {
    if (edits.isEmpty()) {
      return;
    }
    head.setRevision(head.getRevision() + 1);
    int index = 0;
    for (Edits next : edits) {
      if (next instanceof Edits.Bulk bulk) {
        defer(bulk, head.getRevision(), index);
        index += bulk.count();
      } else if (next instanceof Edit edit) {
        write(edit, HistoryKeys.position(head.getRevision(), index++), records, latest);
        changedKeys.add(edit.key());
      }
    }
    if (head.getTrimDueMillis() == 0) {
      head.setTrimDueMillis(timeMillis + KEPT_MILLIS_MIN);
    }
  }

  private void defer(Edits.Bulk bulk, long revision, int firstIndex) {
    deferred = true;
    budget.seal();
    records.defer((sink, deletedRows) -> {
      Iterator<Edit> deletions = bulk.deletions().iterator();
      for (int i = 0; i < bulk.count(); i++) {
        write(
            deletions.next(),
            HistoryKeys.position(revision, firstIndex + i),
            sink,
            (key, value) -> deletedRows.accept(key));
      }
    });
  }

  private void write(Edit edit, Position at, Records.Sink sink, History.LatestValues latest) {
    ByteString key = edit.key();
    ChangeRecord.Builder change = ChangeRecord.newBuilder();
    RowState before = edit.before();
    if (before != null) {
      change.setBefore(before);
      if (before.getLease() != 0) {
        sink.delete(HistoryKeys.leased(before.getLease(), key));
      }
    }
    if (needsIndex(edit, at)) {
      sink.put(HistoryKeys.changeOf(key, at), change.build());
    } else {
      change.setUnindexed(true);
    }
    if (edit.deletes()) {
      sink.delete(HistoryKeys.row(key));
      latest.set(key, null);
    } else {
      change.setAfter(edit.after(at.getRevision()));
      put(edit, change.getAfter(), sink, latest);
    }
    sink.put(HistoryKeys.change(at), change.setKey(key).setTimeMillis(timeMillis).build());
  }

  /** Returns false if {@link RangeReads} can find the change from the state that it leaves. */
  private boolean needsIndex(Edit edit, Position at) {
    RowState before = edit.before();
    return !sparseIndex
        || edit.deletes()
        || at.getChange() != 0
        || (before != null && before.getWrites() % INDEXED_EVERY == 0);
  }

  private static void put(
      Edit edit, RowState after, Records.Sink sink, History.LatestValues latest) {
    sink.put(HistoryKeys.row(edit.key()), after);
    if (after.getLease() != 0) {
      sink.put(HistoryKeys.leased(after.getLease(), edit.key()), EmptyRecord.getDefaultInstance());
    }
    ByteString value = edit.value();
    if (value != null) {
      sink.put(
          HistoryKeys.value(after.getValueRevision(), edit.key()),
          ValueRecord.newBuilder().setValue(value).build());
      latest.set(edit.key(), value);
    }
  }

  /** Makes earlier revisions unreadable. {@link #trim} removes them later. */
  void compact(long revision) {
    HistoryView view = view();
    view.requireReached(revision);
    if (revision <= head.getCompacted()) {
      throw view.compacted(revision);
    }
    head.setCompacted(revision).setTrimDueMillis(Math.max(1, timeMillis));
  }

  /** Removes the oldest changes that are past retention, and schedules the next trim. */
  void trim() {
    int max = TRIMMED_AT_ONCE + 2 * changedKeys.size(); // outpaces writes
    int removed = 0;
    long due = 0;
    for (Keyed<ChangeRecord> stored :
        ChangeReads.from(
            view(), HistoryKeys.position(head.getTrimmed(), head.getTrimmedChange()))) {
      Position at = HistoryKeys.positionOfChange(stored.key());
      long keptUntil = keptUntil(at.getRevision(), stored.value());
      if (keptUntil > timeMillis) {
        due = keptUntil == Long.MAX_VALUE ? 0 : Math.max(keptUntil, timeMillis + TRIM_EVERY_MILLIS);
        break;
      }
      if (removed++ == max) {
        due = Math.max(1, timeMillis);
        break;
      }
      remove(at, stored.value());
    }
    head.setTrimDueMillis(due);
  }

  /** Returns the lease time from which a change may be removed, or {@link Long#MAX_VALUE}. */
  private long keptUntil(long revision, ChangeRecord change) {
    if (revision < head.getCompacted()) {
      return 0;
    }
    Retention retention = head.getRetention();
    long later = head.getRevision() - revision;
    boolean byNumber = retention.getRevisions() > 0 && later >= retention.getRevisions();
    boolean byAge = retention.getMillis() > 0 && later > 0;
    return byNumber || byAge
        ? change.getTimeMillis() + Math.max(KEPT_MILLIS_MIN, retention.getMillis())
        : Long.MAX_VALUE;
  }

  /** Removes a change and the value that it replaced. */
  private void remove(Position at, ChangeRecord change) {
    head.setTrimmed(at.getRevision())
        .setTrimmedChange(at.getChange() < RESUMED_CHANGE_MIN ? 0 : at.getChange())
        .setCompacted(Math.max(head.getCompacted(), at.getRevision() + 1));
    records.delete(HistoryKeys.change(at));
    if (!change.getUnindexed()) {
      records.delete(HistoryKeys.changeOf(change.getKey(), at));
    }
    long replaced = change.getBefore().getValueRevision();
    if (change.hasBefore() && replaced != change.getAfter().getValueRevision()) {
      records.delete(HistoryKeys.value(replaced, change.getKey()));
    }
  }
}
