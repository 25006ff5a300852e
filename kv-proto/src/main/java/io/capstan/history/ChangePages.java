package io.capstan.history;

import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.PreviousValues;
import java.util.ArrayList;
import java.util.List;

/**
 * Operations on requests and pages that treat histories and change feeds alike. A position is a
 * revision in a history, and an event's position in a feed.
 */
final class ChangePages {
  private ChangePages() {}

  static long position(Change change) {
    return change.hasEvent() ? change.getEvent().getPosition() : change.getRevision();
  }

  /** Returns the lowest position that a request asks for, or 0 if it names none. */
  static long start(ReadChanges request) {
    return request.hasFeed()
        ? lowest(request.getFeed().getFrom())
        : request.getFrom().getRevision();
  }

  /** Returns the lowest position that a page does not cover completely. */
  static long end(ChangesResult page) {
    return page.hasFeed() ? lowest(page.getFeed().getNext()) : page.getNext().getRevision();
  }

  private static long lowest(FeedBookmark bookmark) {
    return bookmark.getCursorsList().stream().mapToLong(FeedCursor::getPosition).min().orElse(0);
  }

  static boolean isCaughtUp(ChangesResult page) {
    return page.hasFeed() ? page.getFeed().getCaughtUp() : end(page) > page.getRevision();
  }

  /** Returns true if a page covers fewer slices than were requested. */
  static boolean revealsSplit(ChangesResult page, Selection requested) {
    return !FeedBookmarks.span(page.getFeed().getNext()).equals(requested.slices());
  }

  /** Returns a request that starts no earlier than a position. */
  static ReadChanges advance(ReadChanges request, long position) {
    if (position <= start(request)) {
      return request;
    }
    ReadChanges.Builder advanced = request.toBuilder();
    if (request.hasFeed()) {
      advanced
          .getFeedBuilder()
          .setFrom(FeedBookmarks.advance(request.getFeed().getFrom(), position));
    } else {
      advanced.getFromBuilder().setRevision(position);
    }
    return advanced.build();
  }

  /**
   * Returns the page that a replica would return for a request.
   *
   * @param changes includes all requested changes before {@code end}, in order
   * @param status the latest page from the shard, without its changes
   */
  static ChangesResult select(
      ReadChanges request, Iterable<List<Change>> changes, long end, ChangesResult status) {
    int asked = request.getFeed().getLimit();
    int limit = asked <= 0 ? Limits.SCAN_ROWS_MAX : Math.min(asked, Limits.SCAN_ROWS_MAX);
    List<Change> selected = new ArrayList<>();
    long bytes = 0;
    for (List<Change> run : changes) {
      for (Change change : run) {
        if (!wants(request, change)) {
          continue;
        }
        Change reduced = PreviousValues.select(request, change);
        if ((selected.size() >= limit
                || bytes >= Limits.SCAN_BYTES_MAX
                || PreviousValues.overflows(bytes, reduced))
            && position(change) > position(selected.get(selected.size() - 1))) {
          return page(request, selected, position(change), status);
        }

        selected.add(reduced);
        bytes += reduced.getSerializedSize();
      }
    }
    return page(request, selected, end, status);
  }

  /** Returns true if a page has changes, or has withheld them. */
  static boolean hasChanges(ChangesResult page) {
    return page.getChangesCount() > 0 || page.getWithheld();
  }

  /** Returns a page without changes that ends at a position, or at the request's later start. */
  static ChangesResult progress(ReadChanges request, long end, ChangesResult status) {
    return page(request, List.of(), end, status);
  }

  private static ChangesResult page(
      ReadChanges request, List<Change> changes, long end, ChangesResult status) {
    ChangesResult.Builder builder = status.toBuilder().addAllChanges(changes);
    ReadChanges next = advance(request, end);
    if (request.hasFeed()) {
      builder.getFeedBuilder().setNext(next.getFeed().getFrom());
      if (end < end(status)) {
        builder.getFeedBuilder().clearCaughtUp().clearCompleteMillis();
      }
    } else {
      builder.setNext(next.getFrom());
    }
    ChangesResult page = builder.build();
    int maxBytes = request.getMaxBytes();
    return maxBytes > 0 && !changes.isEmpty() && page.getSerializedSize() > maxBytes
        ? progress(request, position(changes.get(0)), status).toBuilder().setWithheld(true).build()
        : page;
  }

  private static boolean wants(ReadChanges request, Change change) {
    boolean unread =
        request.hasFeed()
            ? FeedBookmarks.wants(request.getFeed().getFrom(), change)
            : change.getRevision() >= request.getFrom().getRevision();
    return unread && KeyRanges.contains(request.getKeys(), change.getKey());
  }
}
