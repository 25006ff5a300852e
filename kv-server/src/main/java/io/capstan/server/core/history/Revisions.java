package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ChangeRecord;
import io.capstan.log.v1.EmptyRecord;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.RowState;
import io.capstan.log.v1.ValueRecord;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.Position;
import io.capstan.v1.Retention;
import java.util.ArrayList;
import java.util.List;

/** The writer that appends revisions and trims old ones. Confined to the apply thread. */
final class Revisions {
  /** The minimum retention, because a transaction's reads and a watcher's page lag the write. */
  static final long KEPT_MILLIS_MIN = 10_000;

  private static final long TRIM_EVERY_MILLIS = 1_000;
  private static final int TRIMMED_AT_ONCE = 1_000;

  private final Records.Writable records;
  private final HistoryHead.Builder head;
  private final long timeMillis;
  private final List<ByteString> changedKeys = new ArrayList<>();

  /** Creates the writer for one log entry, at that entry's lease time. */
  Revisions(Records.Writable records, HistoryHead.Builder head, long timeMillis) {
    this.records = records;
    this.head = head;
    this.timeMillis = timeMillis;
  }

  HistoryView view() {
    return new HistoryView(records, head.build());
  }

  /** Returns the keys changed by all revisions added so far. */
  List<ByteString> changedKeys() {
    return changedKeys;
  }

  /** Adds one revision with edits to distinct keys. Does nothing if there are no edits. */
  void add(List<Edit> edits, History.LatestValues latest) {
    if (edits.isEmpty()) {
      return;
    }
    head.setRevision(head.getRevision() + 1);
    for (int i = 0; i < edits.size(); i++) {
      add(edits.get(i), HistoryKeys.position(head.getRevision(), i), latest);
    }
    if (head.getTrimDueMillis() == 0) {
      head.setTrimDueMillis(timeMillis + KEPT_MILLIS_MIN);
    }
  }

  private void add(Edit edit, Position at, History.LatestValues latest) {
    ByteString key = edit.key();
    ChangeRecord.Builder change = ChangeRecord.newBuilder();
    RowState before = edit.before();
    if (before != null) {
      change.setBefore(before);
      if (before.getLease() != 0) {
        records.delete(HistoryKeys.leased(before.getLease(), key));
      }
    }
    records.put(HistoryKeys.changeOf(key, at), change.build());
    if (edit.deletes()) {
      records.delete(HistoryKeys.row(key));
      latest.set(key, null);
    } else {
      change.setAfter(edit.after(at.getRevision()));
      put(edit, change.getAfter(), latest);
    }
    records.put(HistoryKeys.change(at), change.setKey(key).setTimeMillis(timeMillis).build());
    changedKeys.add(key);
  }

  private void put(Edit edit, RowState after, History.LatestValues latest) {
    records.put(HistoryKeys.row(edit.key()), after);
    if (after.getLease() != 0) {
      records.put(
          HistoryKeys.leased(after.getLease(), edit.key()), EmptyRecord.getDefaultInstance());
    }
    ByteString value = edit.value();
    if (value != null) {
      records.put(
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
        ChangeReads.from(view(), HistoryKeys.position(head.getTrimmed(), 0))) {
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
        .setCompacted(Math.max(head.getCompacted(), at.getRevision() + 1));
    records.delete(HistoryKeys.change(at));
    records.delete(HistoryKeys.changeOf(change.getKey(), at));
    long replaced = change.getBefore().getValueRevision();
    if (change.hasBefore() && replaced != change.getAfter().getValueRevision()) {
      records.delete(HistoryKeys.value(replaced, change.getKey()));
    }
  }
}
