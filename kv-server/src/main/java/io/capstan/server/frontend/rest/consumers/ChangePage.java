package io.capstan.server.frontend.rest.consumers;

import io.capstan.limits.Limits;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.watch.FeedBookmarks;
import java.util.List;

/**
 * Consecutive changes of some slices, from one shard or from a backlog.
 *
 * @param from the bookmark before the changes, for only the slices that the page covers
 * @param next the bookmark of the same slices after the changes
 * @param caughtUp whether the shard had no further changes
 */
record ChangePage(FeedBookmark from, List<Change> changes, FeedBookmark next, boolean caughtUp) {
  static ChangePage of(FeedBookmark asked, ChangesResult result) {
    FeedBookmark next = result.getFeed().getNext();
    return new ChangePage(
        FeedBookmarks.within(asked, FeedBookmarks.span(next)),
        result.getChangesList(),
        next,
        result.getFeed().getCaughtUp());
  }

  /** Returns the page that ends after at most {@code limit} changes. */
  ChangePage first(int limit) {
    return changes.size() <= limit
        ? this
        : new ChangePage(
            from,
            changes.subList(0, limit),
            FeedBookmarks.after(from, changes.get(limit - 1)),
            false);
  }

  /** Returns the page that ends with the change that fills it, as a page of a scan does. */
  ChangePage withinBytes() {
    int count = 0;
    for (long bytes = 0; count < changes.size() && bytes < Limits.SCAN_BYTES_MAX; count++) {
      bytes += changes.get(count).getSerializedSize();
    }
    return first(count);
  }

  /** Returns the latest bookmark that skips none of the changes. */
  FeedBookmark start() {
    return changes.isEmpty()
        ? next
        : FeedBookmarks.advance(from, changes.get(0).getEvent().getPosition());
  }
}
