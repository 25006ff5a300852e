package io.capstan.server.frontend.rest.consumers;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerCursors;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.v1.Change;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedRead;
import io.capstan.v1.WatchRequest;
import io.capstan.watch.FeedBookmarks;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The choice of the next changes after an instance's share. They come from a restore's backlog, or
 * from the shard whose first change is oldest, so that no shard starves although the node remembers
 * nothing. Immutable.
 */
record ShareReader(
    PollRequest poll, ConsumerRecord record, SourceFeed feed, StoreAccess store, BulkWork work) {
  /** The age that a row of a scan counts as. Older changes go first, before they are trimmed. */
  private static final long SCANNED_AGE_MILLIS = 5_000;

  /**
   * Returns a page whose bookmarks cover the whole share. It can be empty without being caught up,
   * and its bookmark must then be stored before the next read.
   */
  CompletionStage<ChangePage> read(FeedBookmark share) {
    if (Backlog.isIn(share)) {
      // A backlog is not stored in the source, whose shards the caller's session must also cover.
      return withValues(share)
          .thenCombine(
              feed.start(WatchRequest.Start.START_NOW),
              (page, now) -> within(share, List.of(), page));
    }
    if (ConsumerCursors.floatsAtOldest(share)) {
      return feed.oldest(share)
          .thenApply(
              oldest -> empty(share, ConsumerCursors.anchoredAtOldest(share, record, oldest)));
    }
    if (poll.atLeastOnce() && ConsumerCursors.floatsAtScan(share)) {
      return anchorScan(share);
    }
    return feed.inEachShard(share, part -> page(part, 1, /* keysOnly= */ true))
        .thenCompose(probes -> readOldest(share, probes));
  }

  /** Fixes the position of a scan before any row is handled, so that no later removal is missed. */
  private CompletionStage<ChangePage> anchorScan(FeedBookmark share) {
    return feed.inEachShard(
            share, part -> feed.read(FeedRead.newBuilder().setFrom(part).setNow(true)))
        .thenApply(ends ->
            ends.stream()
                .map(end -> ConsumerCursors.anchoredScan(end.from(), end.next()))
                .reduce(share, FeedBookmarks::update))
        .thenApply(anchored -> empty(share, anchored));
  }

  private static ChangePage empty(FeedBookmark share, FeedBookmark next) {
    return new ChangePage(share, List.of(), next, false);
  }

  private CompletionStage<ChangePage> readOldest(FeedBookmark share, List<ChangePage> probes) {
    long scanned = feed.call().backend.clock().millis() - SCANNED_AGE_MILLIS;
    Optional<ChangePage> oldest =
        probes.stream()
            .filter(probe -> !probe.changes().isEmpty())
            .min(Comparator.comparingLong(probe -> time(probe.changes().get(0), scanned)));
    if (oldest.isEmpty()) {
      boolean caughtUp = probes.stream().allMatch(ChangePage::caughtUp);
      return completedFuture(new ChangePage(share, List.of(), before(share, probes), caughtUp));
    }
    return withValues(oldest.get().start()).thenApply(page -> within(share, probes, page));
  }

  private static long time(Change change, long scannedMillis) {
    FeedEvent event = change.getEvent();
    return event.getCause() == FeedEvent.Cause.CAUSE_EXISTING
        ? scannedMillis
        : event.getTimeMillis();
  }

  /** Advances a share past the changes of other keys, which would otherwise be trimmed under it. */
  private static FeedBookmark before(FeedBookmark share, List<ChangePage> probes) {
    return probes.stream().map(ChangePage::start).reduce(share, FeedBookmarks::update);
  }

  private static ChangePage within(FeedBookmark share, List<ChangePage> probes, ChangePage page) {
    return new ChangePage(
        share, page.changes(), FeedBookmarks.update(before(share, probes), page.next()), false);
  }

  private CompletionStage<ChangePage> withValues(FeedBookmark from) {
    return work.collect(
        feed.call(),
        () -> page(from, poll.limit(), /* keysOnly= */ false),
        page -> {
          feed.call().reserve(page.changes().stream().mapToInt(Change::getSerializedSize).sum());
          return page;
        });
  }

  private CompletionStage<ChangePage> page(FeedBookmark from, int limit, boolean keysOnly) {
    boolean previous = poll.previous() && !keysOnly;
    return fetch(from, limit, keysOnly)
        .thenCompose(page ->
            poll.atLeastOnce() && FeedBookmarks.isScanning(page.from())
                ? withRemovals(page, FeedBookmarks.scannedTo(page.from(), null), limit, previous)
                : completedFuture(page.first(limit)));
  }

  /**
   * Adds the {@linkplain ConsumerCursors#unscannedRemovals removals} from a bookmark to the end of
   * a page, optionally with their previous values.
   */
  private CompletionStage<ChangePage> withRemovals(
      ChangePage page, FeedBookmark from, int limit, boolean previous) {
    FeedBookmark end = FeedBookmarks.scannedTo(page.next(), null);
    FeedBookmark left = ConsumerCursors.behind(from, end);
    if (left.getCursorsCount() == 0) {
      return completedFuture(page.first(limit));
    }
    return fetch(left, 0, /* keysOnly= */ !previous)
        .thenCompose(all -> {
          List<Change> removals =
              ConsumerCursors.unscannedRemovals(all.changes(), page.from(), end);
          List<Change> merged = ConsumerCursors.merged(removals, page.changes());
          // A page that is cut short ends earlier, which also limits the remaining reads.
          ChangePage cut =
              new ChangePage(page.from(), merged, page.next(), false).first(limit).withinBytes();
          return withRemovals(cut, FeedBookmarks.update(left, all.next()), limit, previous);
        });
  }

  private CompletionStage<ChangePage> fetch(FeedBookmark from, int limit, boolean keysOnly) {
    return new ConsumerPages(poll.id(), record, feed, store, poll.previous())
        .fetch(from, limit, keysOnly);
  }
}
