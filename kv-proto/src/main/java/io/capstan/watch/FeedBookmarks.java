package io.capstan.watch;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedRead;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Operations on the bookmarks of change feeds. Results have as few cursors as possible. */
public final class FeedBookmarks {
  private FeedBookmarks() {}

  /**
   * Returns a bookmark that stands for the oldest change that is retained when it is read. It hides
   * trimming, so a watch replaces it with the result of {@link #before}.
   */
  public static FeedBookmark oldest(long feed, SliceRange slices) {
    return of(feed, List.of(over(FeedCursor.getDefaultInstance(), slices)));
  }

  /** Returns a bookmark from which the existing rows are read, and then their changes. */
  public static FeedBookmark withScan(FeedBookmark now) {
    return map(now, cursor -> cursor.toBuilder().setScanFrom(ByteString.EMPTY).build());
  }

  /** Returns true if the initial scan has not finished. */
  public static boolean isScanning(FeedBookmark bookmark) {
    return bookmark.getCursorsList().stream().anyMatch(FeedCursor::hasScanFrom);
  }

  public static SliceRange slices(FeedCursor cursor) {
    return SliceRanges.between(cursor.getFirstSlice(), cursor.getFirstSlice() + cursor.getSlices());
  }

  /** Returns the range from the first slice to the last. */
  public static SliceRange span(FeedBookmark bookmark) {
    int count = bookmark.getCursorsCount();
    return count == 0
        ? SliceRanges.NONE
        : SliceRanges.between(
            bookmark.getCursors(0).getFirstSlice(),
            SliceRanges.end(slices(bookmark.getCursors(count - 1))));
  }

  /** Returns the part for some slices, which may have no cursors. */
  public static FeedBookmark within(FeedBookmark bookmark, SliceRange slices) {
    return map(bookmark, cursor -> over(cursor, SliceRanges.intersection(slices(cursor), slices)));
  }

  /** Divides a bookmark among a keyspace's shards, in slice order. */
  public static List<FeedBookmark> divide(
      FeedBookmark bookmark, ShardLayout layout, Keyspace keyspace) {
    return layout.parts(keyspace, span(bookmark)).stream()
        .map(part -> within(bookmark, part.slices()))
        .filter(part -> part.getCursorsCount() > 0)
        .toList();
  }

  /** Returns the cheapest read that checks a bookmark and finds its first change. */
  public static FeedRead probe(FeedBookmark from) {
    return FeedRead.newBuilder().setFrom(from).setLimit(1).setKeysOnly(true).build();
  }

  /**
   * Returns the bookmark just before the changes and rows of a page, for the slices that it covers.
   */
  public static FeedBookmark before(FeedBookmark from, ChangesResult page) {
    FeedBookmark next = page.getFeed().getNext();
    FeedBookmark covered = within(from, span(next));
    if (isScanning(covered)) {
      return covered;
    }
    return page.getChangesCount() == 0
        ? next
        : advance(covered, page.getChanges(0).getEvent().getPosition());
  }

  /** Returns a bookmark in which the slices of {@code part} have its cursors and id. */
  public static FeedBookmark update(FeedBookmark whole, FeedBookmark part) {
    List<FeedCursor> cursors = new ArrayList<>();
    int next = 0;
    for (FeedCursor cursor : part.getCursorsList()) {
      cursors.addAll(
          within(whole, SliceRanges.between(next, cursor.getFirstSlice())).getCursorsList());
      cursors.add(cursor);
      next = SliceRanges.end(slices(cursor));
    }
    cursors.addAll(within(whole, SliceRanges.between(next, Token.SLICES)).getCursorsList());
    return of(part.getId(), cursors);
  }

  /**
   * Returns the bookmark after one change of a page, and all that precede it there.
   *
   * @param from the bookmark from which the page was read, for only the slices that it covers
   */
  public static FeedBookmark after(FeedBookmark from, Change change) {
    FeedBookmark next = advance(from, change.getEvent().getPosition() + 1);
    return change.getEvent().getCause() == FeedEvent.Cause.CAUSE_EXISTING
        ? scannedTo(next, KeyRanges.successor(change.getKey()))
        : next;
  }

  /** Raises all positions to at least the given one. */
  public static FeedBookmark advance(FeedBookmark from, long position) {
    return map(
        from,
        cursor ->
            cursor.getPosition() < position
                ? cursor.toBuilder().setPosition(position).build()
                : cursor);
  }

  /** Advances the initial scan to at least the given key, or ends it if that is null. */
  public static FeedBookmark scannedTo(FeedBookmark from, @Nullable ByteString key) {
    return map(
        from,
        cursor -> {
          if (key == null) {
            return cursor.toBuilder().clearScanFrom().build();
          }
          return awaitsScan(cursor, key) ? cursor.toBuilder().setScanFrom(key).build() : cursor;
        });
  }

  /** Returns true if a reader at the bookmark has yet to receive a change of the feed. */
  public static boolean wants(FeedBookmark bookmark, Change change) {
    FeedCursor cursor = cursorOf(bookmark, change.getEvent().getSlice());
    return cursor != null
        && change.getEvent().getPosition() >= cursor.getPosition()
        && !awaitsScan(cursor, change.getKey());
  }

  /** Returns true if the initial scan has yet to reach a key. */
  public static boolean awaitsScan(FeedCursor cursor, ByteString key) {
    return cursor.hasScanFrom() && KeyRanges.ORDER.compare(key, cursor.getScanFrom()) >= 0;
  }

  public static @Nullable FeedCursor cursorOf(FeedBookmark bookmark, int slice) {
    for (int i = 0; i < bookmark.getCursorsCount(); i++) {
      FeedCursor cursor = bookmark.getCursors(i);
      if (slice < cursor.getFirstSlice() + cursor.getSlices()) {
        return slice < cursor.getFirstSlice() ? null : cursor;
      }
    }
    return null;
  }

  /** Throws INVALID_ARGUMENT unless a bookmark from an untrusted source is well formed. */
  public static void check(FeedBookmark bookmark) {
    boolean valid = bookmark.getCursorsCount() > 0;
    int next = 0;
    for (FeedCursor cursor : bookmark.getCursorsList()) {
      valid &=
          cursor.getFirstSlice() >= next
              && cursor.getSlices() > 0
              && cursor.getSlices() <= Token.SLICES - cursor.getFirstSlice()
              && cursor.getPosition() >= 0
              && cursor.getScanFrom().size() <= Limits.KEY_BYTES_MAX + 1;
      next = cursor.getFirstSlice() + cursor.getSlices();
    }
    if (!valid) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the bookmark is malformed; use one that a watch of this change feed returned");
    }
  }

  private static FeedCursor over(FeedCursor cursor, SliceRange slices) {
    return cursor.toBuilder().setFirstSlice(slices.getFirst()).setSlices(slices.getCount()).build();
  }

  private static FeedBookmark map(FeedBookmark bookmark, UnaryOperator<FeedCursor> change) {
    return of(bookmark.getId(), bookmark.getCursorsList().stream().map(change).toList());
  }

  private static FeedBookmark of(long feed, List<FeedCursor> cursors) {
    FeedBookmark.Builder bookmark = FeedBookmark.newBuilder().setId(feed);
    for (FeedCursor cursor : cursors) {
      int last = bookmark.getCursorsCount() - 1;
      if (last >= 0 && continues(bookmark.getCursors(last), cursor)) {
        bookmark.setCursors(
            last, over(cursor, SliceRanges.add(slices(bookmark.getCursors(last)), slices(cursor))));
      } else if (cursor.getSlices() > 0) {
        bookmark.addCursors(cursor);
      }
    }
    return bookmark.build();
  }

  private static boolean continues(FeedCursor first, FeedCursor second) {
    return first.getFirstSlice() + first.getSlices() == second.getFirstSlice()
        && over(first, slices(second)).equals(second);
  }
}
