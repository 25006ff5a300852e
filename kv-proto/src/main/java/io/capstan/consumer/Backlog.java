package io.capstan.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ConsumerBacklog;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.PreviousValues;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The changes that a consumer had yet to handle when its source was restored, in the format of
 * {@link ConsumerBacklog} (protocols/consumers.md R33). Their positions are negative, so they
 * precede all of the new feed's, and no node accepts one. Immutable.
 */
public final class Backlog {
  /** The position of the first change. */
  public static final long FIRST = Long.MIN_VALUE;

  private static final int ORDINAL_BITS = 16;

  private final ConsumerId id;
  private final ConsumerBacklog backlog;
  private final Function<byte[], Optional<byte[]>> rows;

  /** Creates a backlog whose rows a function returns by key, from a cluster or a backup. */
  public Backlog(ConsumerId id, ConsumerBacklog backlog, Function<byte[], Optional<byte[]>> rows) {
    this.id = id;
    this.backlog = backlog;
    this.rows = rows;
  }

  /** Returns true if some slices of a bookmark have not reached the end of the backlog. */
  public static boolean isIn(FeedBookmark bookmark) {
    return bookmark.getCursorsList().stream().anyMatch(Backlog::isIn);
  }

  private static boolean isIn(FeedCursor cursor) {
    return cursor.getPosition() < 0;
  }

  /** Returns false for an initial scan that has delivered nothing, and so needs no changes. */
  public static boolean hasStarted(FeedCursor cursor) {
    return !cursor.hasScanFrom() || !cursor.getScanFrom().isEmpty();
  }

  public static ConsumerRecord withoutBacklog(ConsumerRecord record) {
    return record.toBuilder().setFormat(ConsumerState.FORMAT).clearBacklog().build();
  }

  public static long position(long page, int ordinal) {
    return FIRST + (page << ORDINAL_BITS) + ordinal;
  }

  /** Returns the start of the keys of all backlogs of a consumer. */
  public static byte[] prefix(ConsumerId id) {
    return text(id).getBytes(UTF_8);
  }

  public static byte[] prefix(ConsumerId id, long backlog) {
    return (text(id) + Long.toHexString(backlog) + "/").getBytes(UTF_8);
  }

  public static byte[] key(ConsumerId id, long backlog, long page, int chunk) {
    return (text(id, backlog, page) + chunk).getBytes(UTF_8);
  }

  /** Returns the start of the keys of the rows that {@link #read} needs for a bookmark. */
  public static byte[] pagePrefix(ConsumerId id, long backlog, FeedBookmark bookmark) {
    return text(id, backlog, page(firstAdjacent(bookmark))).getBytes(UTF_8);
  }

  private static String text(ConsumerId id, long backlog, long page) {
    return new String(prefix(id, backlog), UTF_8) + page + "/";
  }

  private static String text(ConsumerId id) {
    return "backlog/" + id.keyspace() + "/" + id.name() + "/";
  }

  /**
   * Returns the next page for the first adjacent slices of a bookmark that are in the backlog, with
   * or without its previous values.
   */
  public ChangesResult read(FeedBookmark bookmark, boolean previous) {
    FeedBookmark from = firstAdjacent(bookmark);
    long page = page(from);
    ChangesResult.Builder result = ChangesResult.newBuilder();
    changes(page).stream()
        .filter(change -> FeedBookmarks.wants(from, change))
        .map(change -> previous ? change : PreviousValues.without(change))
        .forEach(result::addChanges);
    result
        .getFeedBuilder()
        .setNext(
            page + 1 < backlog.getPages()
                ? FeedBookmarks.advance(from, position(page + 1, 0))
                : skip(from));
    return result.build();
  }

  private static long page(FeedBookmark from) {
    long first =
        from.getCursorsList().stream().mapToLong(FeedCursor::getPosition).min().orElseThrow();
    return (first - FIRST) >> ORDINAL_BITS;
  }

  private static FeedBookmark firstAdjacent(FeedBookmark bookmark) {
    FeedBookmark.Builder own = bookmark.toBuilder().clearCursors();
    int end = 0;
    for (FeedCursor cursor : bookmark.getCursorsList()) {
      if (isIn(cursor) && (own.getCursorsCount() == 0 || cursor.getFirstSlice() == end)) {
        own.addCursors(cursor);
        end = SliceRanges.end(FeedBookmarks.slices(cursor));
      }
    }
    return own.build();
  }

  /** Returns a bookmark whose slices have all left the backlog. Their scans keep their keys. */
  public FeedBookmark skip(FeedBookmark bookmark) {
    FeedBookmark after = bookmark;
    for (FeedCursor cursor : bookmark.getCursorsList()) {
      if (isIn(cursor)) {
        after = FeedBookmarks.update(after, moved(cursor, backlog.getResume()));
      }
    }
    return after;
  }

  /** Returns a cursor's slices and scan, at the positions of another bookmark. */
  public static FeedBookmark moved(FeedCursor cursor, FeedBookmark positions) {
    FeedBookmark.Builder moved =
        FeedBookmarks.within(positions, FeedBookmarks.slices(cursor)).toBuilder();
    if (cursor.hasScanFrom()) {
      moved.getCursorsBuilderList().forEach(each -> each.setScanFrom(cursor.getScanFrom()));
    }
    return moved.build();
  }

  private List<Change> changes(long page) {
    ByteBuffer first = ByteBuffer.wrap(chunk(page, 0));
    int size = first.remaining() < Integer.BYTES ? Integer.MAX_VALUE : first.getInt();
    ByteString bytes = ByteString.copyFrom(first);
    for (int chunk = 1; bytes.size() < size; chunk++) {
      bytes = bytes.concat(ByteString.copyFrom(chunk(page, chunk)));
    }
    return ConsumerState.parse(id, ChangesResult.parser(), bytes.toByteArray()).getChangesList();
  }

  private byte[] chunk(long page, int chunk) {
    return rows.apply(key(id, backlog.getId(), page, chunk))
        .orElseThrow(
            () -> ConsumerGaps.gap(id, "the changes that a restore stored for it were deleted"));
  }
}
