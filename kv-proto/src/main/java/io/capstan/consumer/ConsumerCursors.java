package io.capstan.consumer;

import com.google.protobuf.ByteString;
import io.capstan.ring.FeedPositions;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.Change;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The operations on bookmarks that only consumers need. A cursor <em>floats</em> if its position
 * depends on when it is read.
 */
public final class ConsumerCursors {
  /** Allows for the difference between the cluster's clock and a shard's time. */
  private static final long SKEW_MILLIS = 1_000;

  /** The smallest key. */
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);

  private ConsumerCursors() {}

  /** Returns a bookmark without some slices. */
  public static FeedBookmark outside(FeedBookmark bookmark, SliceRange slices) {
    return FeedBookmarks.update(
        FeedBookmarks.within(bookmark, SliceRanges.between(0, slices.getFirst())),
        FeedBookmarks.within(bookmark, SliceRanges.between(SliceRanges.end(slices), Token.SLICES)));
  }

  /**
   * Returns true if a bookmark has the position that release 4 stores for the oldest change. It
   * hides trimming, because it stands for whatever is oldest when it is read.
   */
  public static boolean floatsAtOldest(FeedBookmark bookmark) {
    return bookmark.getCursorsList().stream().anyMatch(ConsumerCursors::isAtOldest);
  }

  private static boolean isAtOldest(FeedCursor cursor) {
    return cursor.getPosition() == 0 && !cursor.hasScanFrom();
  }

  /**
   * Replaces the cursors that {@link #floatsAtOldest} finds. The new positions precede all changes
   * since the consumer's reset, so a read fails if any of those was trimmed.
   *
   * @param oldest the bookmark before the oldest changes that the feed has now
   */
  public static FeedBookmark anchoredAtOldest(
      FeedBookmark bookmark, ConsumerRecord record, FeedBookmark oldest) {
    long reset = FeedPositions.at(record.getStartedMillis() - SKEW_MILLIS);
    FeedBookmark anchored = bookmark;
    for (FeedCursor cursor : bookmark.getCursorsList()) {
      if (isAtOldest(cursor)) {
        FeedBookmark.Builder part =
            FeedBookmarks.within(oldest, FeedBookmarks.slices(cursor)).toBuilder();
        part.getCursorsBuilderList()
            .forEach(each -> each.setPosition(Math.min(each.getPosition(), reset)));
        anchored = FeedBookmarks.update(anchored, part.setId(bookmark.getId()).build());
      }
    }
    return anchored;
  }

  /** Returns true if some slices are at the start of a scan. */
  public static boolean floatsAtScan(FeedBookmark bookmark) {
    return !bookmark.getCursorsList().stream().allMatch(Backlog::hasStarted);
  }

  /**
   * Replaces the cursors that {@link #floatsAtScan} finds with the positions that a shard chose.
   *
   * @param from a bookmark for slices of one shard
   * @param next the bookmark after the page that was read from there
   */
  public static FeedBookmark anchoredScan(FeedBookmark from, FeedBookmark next) {
    FeedBookmark.Builder anchored = from.toBuilder();
    for (FeedCursor.Builder cursor : anchored.getCursorsBuilderList()) {
      if (!Backlog.hasStarted(cursor.build())) {
        FeedCursor chosen = FeedBookmarks.cursorOf(next, cursor.getFirstSlice());
        cursor.setScanFrom(FIRST_KEY).setPosition(Objects.requireNonNull(chosen).getPosition());
      }
    }
    return anchored.build();
  }

  /** Returns the cursors that have not reached the positions of {@code end}. */
  public static FeedBookmark behind(FeedBookmark bookmark, FeedBookmark end) {
    return bookmark.toBuilder()
        .clearCursors()
        .addAllCursors(
            bookmark.getCursorsList().stream()
                .filter(cursor ->
                    FeedBookmarks.within(end, FeedBookmarks.slices(cursor))
                        .getCursorsList()
                        .stream()
                        .anyMatch(last -> cursor.getPosition() < last.getPosition()))
                .toList())
        .build();
  }

  /**
   * Returns the deletions and expiries that a page omits because the scan had not reached their
   * keys. An instance may have handled such a row, and died before it stored its bookmark.
   *
   * @param all changes that were read without regard to the scan
   * @param from the bookmark before the page
   * @param end the bookmark after the page, without its scan
   */
  public static List<Change> unscannedRemovals(
      List<Change> all, FeedBookmark from, FeedBookmark end) {
    return all.stream()
        .filter(change ->
            !change.hasAfter()
                && !FeedBookmarks.wants(from, change)
                && !FeedBookmarks.wants(end, change))
        .toList();
  }

  /** Adds removals to the changes of a page. The sort is stable, so scanned rows stay last. */
  public static List<Change> merged(List<Change> removals, List<Change> page) {
    return Stream.concat(removals.stream(), page.stream())
        .sorted(Comparator.comparingLong(change -> change.getEvent().getPosition()))
        .toList();
  }
}
