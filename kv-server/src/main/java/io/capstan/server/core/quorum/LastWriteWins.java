package io.capstan.server.core.quorum;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.version.Stamp;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The last-write-wins merge of two rows of one key. It is commutative, associative and idempotent,
 * so replicas that receive the same rows converge regardless of order and duplication.
 *
 * <p>Two different rows with the same stamp indicate a faulty writer. The greater row then wins on
 * every replica, and the merge reports {@link Fate#CONFLICT} (quorums.md Q1).
 *
 * <p>The state rows of CRDTs are the exception: neither wins, and {@link CrdtRows} combines them.
 */
public final class LastWriteWins {
  private static final Comparator<Row> CONTENT =
      Comparator.comparingInt(Row::flags)
          .thenComparingLong(Row::expiryMillis)
          .thenComparing(Row::payload, LastWriteWins::compare);

  private LastWriteWins() {}

  /** Compares as unsigned bytes. Protobuf's comparator is too slow for long, equal values. */
  @SuppressWarnings("ReferenceEquality") // fast path for the same instance
  private static int compare(ByteString a, ByteString b) {
    if (a == b) {
      return 0;
    }
    int first = a.asReadOnlyByteBuffer().mismatch(b.asReadOnlyByteBuffer());
    if (first < 0) {
      return 0;
    }
    return first == Math.min(a.size(), b.size())
        ? Integer.compare(a.size(), b.size())
        : Byte.compareUnsigned(a.byteAt(first), b.byteAt(first));
  }

  /** The result of a merge for the incoming row. */
  public enum Fate {
    /** The incoming row won. */
    STORED,
    /** The same row was already present. */
    KNOWN,
    /** The present row is later and won. */
    SUPERSEDED,
    /** A different row with the same stamp was present. */
    CONFLICT
  }

  /** The winning row and the result for the incoming one. */
  public record Merged(Row row, Fate fate) {}

  /** Merges an incoming row with the stored one, which is null if there is none. */
  public static Merged merge(@Nullable Row present, Row arriving) {
    if (present == null) {
      return new Merged(arriving, Fate.STORED);
    }
    if (present.isCrdt() || arriving.isCrdt()) {
      Row merged = mergeStates(present, arriving);
      return new Merged(
          merged, merged.version().equals(present.version()) ? Fate.KNOWN : Fate.STORED);
    }
    int order = stamp(arriving).compareTo(stamp(present));
    if (order != 0) {
      return order > 0 ? new Merged(arriving, Fate.STORED) : new Merged(present, Fate.SUPERSEDED);
    }
    int content = CONTENT.compare(arriving, present);
    if (content == 0) {
      return new Merged(present, Fate.KNOWN);
    }
    return new Merged(content > 0 ? arriving : present, Fate.CONFLICT);
  }

  /** Merges a state row with another, or with a tombstone that can replace only that very row. */
  private static Row mergeStates(Row a, Row b) {
    if (a.isCrdt() && b.isCrdt()) {
      return CrdtRows.merge(a, b);
    }
    Row state = a.isCrdt() ? a : b;
    Row plain = a.isCrdt() ? b : a;
    return isDeletionOf(plain, state) ? plain : state;
  }

  /** Returns the merge of two rows, either of which may be null. */
  public static @Nullable Row later(@Nullable Row a, @Nullable Row b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return merge(a, b).row();
  }

  /**
   * Returns the stamp time from which a row is deleted or expired and can be garbage-collected, or
   * {@link Long#MAX_VALUE} for a value that never expires.
   */
  public static long removableFromMillis(Row row) {
    long written = stamp(row).time().millis();
    if (row.isDeleted()) {
      return Math.max(written, row.expiryMillis());
    }
    return row.expiryMillis() == 0 || row.isCrdt()
        ? Long.MAX_VALUE
        : Math.max(written, row.expiryMillis());
  }

  /** Returns a tombstone for only this row: no other write can have a stamp between the two. */
  public static Row deletionOf(Row row) {
    Stamp stamp = stamp(row);
    Stamp successor =
        new Stamp(
            stamp.time(),
            stamp.writerHigh(),
            stamp.writerLow(),
            Math.addExact(stamp.sequence(), 1));
    return Row.tombstone(successor);
  }

  /** Returns true if {@code deletion} is the {@link #deletionOf} {@code row}. */
  public static boolean isDeletionOf(Row deletion, Row row) {
    return deletion.isDeleted() && deletion.version().equals(deletionOf(row).version());
  }

  /** Returns the stamp of an EVENTUAL row. Throws IllegalArgumentException for a STRONG row. */
  public static Stamp stamp(Row row) {
    if (row.version() instanceof Stamp stamp) {
      return stamp;
    }
    throw new IllegalArgumentException("not a row of an EVENTUAL keyspace: " + row.version());
  }
}
