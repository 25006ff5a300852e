package io.capstan.server.replication.quorum;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.Token;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one replica has in some parts of a slice, for another one to say what it has there
 * otherwise.
 *
 * @param start first key that counts; empty: from the beginning
 * @param end first key that does not count any more; empty: to the end
 * @param rows short hashes of keys and stamps
 */
public record KnownRows(
    int keyspaceIncarnation,
    int slice,
    SliceParts parts,
    ByteString start,
    ByteString end,
    Set<Integer> rows) {

  public KnownRows {
    rows = Set.copyOf(rows);
  }

  /** A page of versions of these parts. */
  static PageRequest page(
      int keyspaceIncarnation, int slice, SliceParts parts, ByteString start, ByteString end) {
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
        .of(parts);
  }

  /**
   * What a page has.
   *
   * @param start of the page
   */
  static KnownRows of(
      int keyspaceIncarnation, int slice, SliceParts parts, ByteString start, RowPage page) {
    Set<Integer> rows = new HashSet<>();
    page.rows().forEach(entry -> rows.add(hash(entry)));
    ByteString end = page.next() == null ? ByteString.EMPTY : page.next();
    return new KnownRows(keyspaceIncarnation, slice, parts, start, end, rows);
  }

  /** A page of the same keys at the replica that is asked. */
  PageRequest page() {
    return page(keyspaceIncarnation, slice, parts, start, end);
  }

  /** What is otherwise in a page of the same keys. */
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

  static int hash(RowPage.Entry entry) {
    byte[] stamp = LastWriteWins.stamp(entry.row()).toBytes();
    return (int) Token.of(entry.key().concat(ByteString.copyFrom(stamp)).toByteArray());
  }

  /**
   * What a replica has otherwise.
   *
   * @param rows that the asking replica does not have so; only their keys and the times of their
   *     stamps count; {@code next} is where this answer ends
   * @param missing of the known rows those that are not here so; behind the end of the answer that
   *     says nothing
   */
  public record Others(RowPage rows, Set<Integer> missing) {
    public Others {
      missing = Set.copyOf(missing);
    }

    /** The first key that nothing was said of. */
    @Nullable ByteString next() {
      return rows.next();
    }
  }
}
