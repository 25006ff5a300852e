package io.capstan.internal.sdk.consumer;

import io.capstan.client.Feed;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerCursors;
import io.capstan.runtime.Futures;
import io.capstan.v1.FeedBookmark;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A subscription to the slices of one instance, which reads one page ahead of a polling thread. */
final class ConsumerPages implements Flow.Subscriber<Feed.Page> {
  private final ConsumerFeed feed;
  private final Runnable wake;
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private final AtomicReference<Feed.@Nullable Page> arrived = new AtomicReference<>();
  private final BitSet unread;
  private volatile @Nullable Throwable failure;

  /** The bookmark in a restore's backlog, or the one from which the feed is followed. */
  private FeedBookmark start;

  private ConsumerPages(ConsumerFeed feed, FeedBookmark from, Runnable wake) {
    this.feed = feed;
    this.wake = wake;
    this.unread = ConsumerLag.slices(from);
    this.start = from;
  }

  static ConsumerPages open(ConsumerFeed feed, FeedBookmark from, Runnable wake) {
    ConsumerPages pages = new ConsumerPages(feed, from, wake);
    pages.followAfterBacklog();
    return pages;
  }

  private void followAfterBacklog() {
    if (!Backlog.isIn(start)) {
      feed.follow(start).subscribe(this);
    }
  }

  /**
   * Returns the next page, or null if none has arrived. After an exception, close the subscription.
   */
  Feed.@Nullable Page poll(boolean withUnscannedRemovals) {
    if (Backlog.isIn(start)) {
      Feed.Page stored = feed.backlogPage(start);
      start = stored.next();
      followAfterBacklog();
      return withUnscannedRemovals ? feed.withUnscannedRemovals(stored) : stored;
    }
    Throwable failed = failure;
    if (failed != null) {
      throw feed.explain(failed);
    }
    Feed.Page page = arrived.getAndSet(null);
    if (page == null) {
      return null;
    }
    subscription.join().request(1);
    unread.andNot(ConsumerLag.slices(page.from()));
    return withUnscannedRemovals ? feed.withUnscannedRemovals(anchored(page)) : anchored(page);
  }

  /** Returns true once every slice has had a page, or while a backlog is read. */
  boolean hasReadAllSlices() {
    return unread.isEmpty() || Backlog.isIn(start);
  }

  /** Replaces the floating cursors before a page with the positions that the shard chose. */
  private static Feed.Page anchored(Feed.Page page) {
    FeedBookmark from = ConsumerCursors.anchoredScan(page.from(), page.next());
    return new Feed.Page(from, page.result(), page.next(), page.sentNanos());
  }

  void close() {
    Futures.reportFailure(subscription.thenAccept(Flow.Subscription::cancel));
  }

  @Override
  public void onSubscribe(Flow.Subscription started) {
    subscription.complete(started);
    started.request(1);
  }

  @Override
  public void onNext(Feed.Page page) {
    arrived.set(page);
    wake.run();
  }

  @Override
  public void onError(Throwable thrown) {
    failure = thrown;
    wake.run();
  }

  @Override
  public void onComplete() {}
}
