package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.RowState;
import io.capstan.log.v1.ValueRecord;
import io.capstan.v1.RowRevision;
import org.jspecify.annotations.Nullable;

/** A history at one moment: what all that read it need. */
public record HistoryView(Records records, HistoryHead head) {
  /** Of a keyspace that nothing was written to. */
  static final HistoryHead NEW = HistoryHead.newBuilder().setRevision(1).build();

  /** With the head that the records have. */
  public static HistoryView of(Records records) {
    HistoryHead head = records.get(HistoryKeys.HEAD, HistoryHead.parser());
    return new HistoryView(records, head == null ? NEW : head);
  }

  /** The row as it is now; null: there is none. */
  @Nullable RowState latest(ByteString key) {
    return records.get(HistoryKeys.row(key), RowState.parser());
  }

  /** Whether a row has a lease, in the records of a history or of a keyspace without one. */
  public static boolean isLeased(Records records, ByteString key) {
    RowState row = records.get(HistoryKeys.row(key), RowState.parser());
    return row != null && row.getLease() != 0;
  }

  ByteString value(ByteString key, RowState row) {
    ValueRecord found =
        records.get(HistoryKeys.value(row.getValueRevision(), key), ValueRecord.parser());
    if (found == null) {
      throw new IllegalStateException(
          "the history lacks a value of revision " + row.getValueRevision());
    }
    return found.getValue();
  }

  RowRevision row(ByteString key, RowState row, boolean withValue) {
    return RowRevision.newBuilder()
        .setKey(key)
        .setValue(withValue ? value(key, row) : ByteString.EMPTY)
        .setCreated(row.getCreated())
        .setModified(row.getModified())
        .setWrites(row.getWrites())
        .setLease(row.getLease())
        .build();
  }

  /** Refuses a revision that was compacted. */
  void requireKept(long revision) {
    if (revision < head.getCompacted()) {
      throw compacted(revision);
    }
  }

  /** Refuses a revision that is still to come. */
  void requireReached(long revision) {
    if (revision > head.getRevision()) {
      throw CapstanException.of(
          Failure.REVISION_AHEAD,
          "revision " + revision + " is still to come; the latest is " + head.getRevision());
    }
  }

  CapstanException compacted(long revision) {
    return CapstanException.of(
        Failure.REVISION_COMPACTED,
        "the history is compacted up to revision "
            + head.getCompacted()
            + ", and "
            + revision
            + " was asked for; read the rows as they are now, and go on from there");
  }
}
