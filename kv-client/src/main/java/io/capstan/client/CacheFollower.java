package io.capstan.client;

import io.capstan.runtime.Timers;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.ReadChanges;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** A near cache's subscriber to the changed keys. It subscribes again when the wait changes. */
final class CacheFollower implements Flow.Subscriber<Feed.Page> {
  /** The delay before a page is handled, so that a busy shard's changes share polls. */
  private static final Duration PACE = Duration.ofMillis(5);

  private final Feed feed;
  private final NearCache.PageListener pages;
  private final CachePollWait pollWait;
  private final Timers timers;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  // Confined to the signals, of which one runs at a time.
  private Flow.@Nullable Subscription subscription;
  private int waitMillis;

  CacheFollower(Feed feed, NearCache.PageListener pages, CachePollWait pollWait, Timers timers) {
    this.feed = feed;
    this.pages = pages;
    this.pollWait = pollWait;
    this.timers = timers;
  }

  /** Starts to follow, and returns a stage that fails with the feed. */
  CompletionStage<Void> follow(FeedBookmark start) {
    subscribe(start);
    return ended;
  }

  private void subscribe(FeedBookmark from) {
    waitMillis = pollWait.millis();
    var read = FeedRead.newBuilder().setFrom(from).setKeysOnly(true).setAwaitTransactions(true);
    var template = ReadChanges.newBuilder().setWaitMillis(waitMillis).setFeed(read).build();
    feed.follow(template, signal -> timers.schedule(PACE, signal)).subscribe(this);
  }

  @Override
  public void onSubscribe(Flow.Subscription started) {
    subscription = started;
    started.request(Long.MAX_VALUE);
  }

  @Override
  public void onNext(Feed.Page page) {
    pages.onPage(page.result(), page.sentNanos());
    if (pollWait.millis() != waitMillis) {
      Objects.requireNonNull(subscription).cancel();
      subscribe(page.next());
    }
  }

  @Override
  public void onError(Throwable failure) {
    ended.completeExceptionally(failure);
  }

  @Override
  public void onComplete() {
    onError(new IllegalStateException("the change feed ended"));
  }
}
