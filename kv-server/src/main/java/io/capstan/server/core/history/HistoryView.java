package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ChangeRecord;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.RowState;
import io.capstan.log.v1.ValueRecord;
import io.capstan.v1.RowRevision;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read-only, point-in-time view of a history.
 *
 * @param plainRows returns a key's current value, or null if it must be read from the records
 */
public record HistoryView(
    Records records, HistoryHead head, Function<ByteString, @Nullable ByteString> plainRows) {
  /** The head of a keyspace that was never written to. */
  static final HistoryHead NEW = HistoryHead.newBuilder().setRevision(1).build();

  public HistoryView(Records records, HistoryHead head) {
    this(records, head, key -> null);
  }

  /**
   * Returns a view that reads current values from the plain rows. Those stay in the row cache when
   * they are overwritten, whereas each value record has a new key.
   */
  public HistoryView withPlainRows(Function<ByteString, @Nullable ByteString> values) {
    return new HistoryView(records, head, values);
  }

  /** Returns a view that uses the head stored in the records. */
  public static HistoryView of(Records records) {
    HistoryHead head = records.get(HistoryKeys.HEAD, HistoryHead.parser());
    return new HistoryView(records, head == null ? NEW : head);
  }

  /** Returns the current state of a row, or null if there is none. */
  @Nullable RowState latest(ByteString key) {
    return records.get(HistoryKeys.row(key), RowState.parser());
  }

  /** Returns true if the row has a lease. Also accepts records of a keyspace without history. */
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

  /** Returns the first change of a retained revision. */
  ChangeRecord firstChange(long revision) {
    ChangeRecord found =
        records.get(HistoryKeys.change(HistoryKeys.position(revision, 0)), ChangeRecord.parser());
    if (found == null) {
      throw new IllegalStateException("the history lacks the change of revision " + revision);
    }
    return found;
  }

  RowRevision row(ByteString key, RowState row, boolean withValue) {
    return row(key, row, withValue ? value(key, row) : ByteString.EMPTY);
  }

  private static RowRevision row(ByteString key, RowState row, ByteString value) {
    return RowRevision.newBuilder()
        .setKey(key)
        .setValue(value)
        .setCreated(row.getCreated())
        .setModified(row.getModified())
        .setWrites(row.getWrites())
        .setLease(row.getLease())
        .build();
  }

  /** Returns a row that no later change has replaced. */
  RowRevision currentRow(ByteString key, RowState row, boolean withValue) {
    ByteString value = withValue ? plainRows.apply(key) : null;
    return value == null ? row(key, row, withValue) : row(key, row, value);
  }

  /** Throws REVISION_COMPACTED if the revision has been compacted. */
  void requireKept(long revision) {
    if (revision < head.getCompacted()) {
      throw compacted(revision);
    }
  }

  /** Throws REVISION_AHEAD if the revision does not exist yet. */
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
