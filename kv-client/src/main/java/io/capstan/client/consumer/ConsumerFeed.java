package io.capstan.client.consumer;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Feed;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerCursors;
import io.capstan.consumer.ConsumerGaps;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.PreviousValues;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;

/** The change feed to which a consumer's bookmarks belong. Immutable; calls block. */
public final class ConsumerFeed {
  private static final int WAIT_MILLIS = 1_000;

  private final CapstanClient client;
  private final ConsumerId id;
  private final ConsumerRecord record;
  private final Feed feed;
  private final Backlog backlog;
  private final InstantSource clock;
  private final boolean previous;

  /** Binds to the record's keyspace. Throws REVISION_COMPACTED if that was in another cluster. */
  public ConsumerFeed(
      CapstanClient client, ConsumerStore store, ConsumerId id, ConsumerRecord record) {
    this(client, store, id, record, /* previous= */ false);
  }

  /** Binds likewise, and optionally reads the previous values of changes. */
  public ConsumerFeed(
      CapstanClient client,
      ConsumerStore store,
      ConsumerId id,
      ConsumerRecord record,
      boolean previous) {
    if (await(client.cluster()).incarnation() != record.getClusterIncarnation()) {
      throw ConsumerGaps.replaced(id);
    }
    AsyncKeyspace keyspace = client.keyspaceAsync(id.keyspace());
    this.client = client;
    this.id = id;
    this.record = record;
    this.previous = previous;
    this.feed = keyspace.feed().boundTo(record.getKeyspaceIncarnation());
    this.backlog = store.backlog(id, record);
    this.clock = await(keyspace.clusterClock());
  }

  static ConsumerRecord newRecord(
      CapstanClient client, ConsumerId id, KeyRange keys, StartPosition start) {
    AsyncKeyspace keyspace = client.keyspaceAsync(id.keyspace());
    long cluster = await(client.cluster()).incarnation();
    int incarnation =
        await(keyspace.described())
            .orElseThrow(() ->
                CapstanException.of(
                    Failure.KEYSPACE_UNKNOWN, "there is no keyspace '" + id.keyspace() + "'"))
            .getIncarnation();
    Feed feed = keyspace.feed().boundTo(incarnation);
    FeedBookmark first = await(start == StartPosition.OLDEST ? feed.oldest(keys) : feed.now(keys));
    return ConsumerState.newRecord(
        keys,
        cluster,
        incarnation,
        await(keyspace.clusterClock()).millis(),
        start == StartPosition.SCAN ? FeedBookmarks.withScan(first) : first);
  }

  /** Throws unless a consumer's source records previous values, or does not exist. */
  public static void requirePrevious(CapstanClient client, ConsumerId id) {
    if (await(client.cluster())
        .keyspace(id.keyspace())
        .filter(PreviousValues::areRecorded)
        .isEmpty()) {
      await(client.admin().latestCluster())
          .keyspace(id.keyspace())
          .ifPresent(PreviousValues::require);
    }
  }

  /** Returns the cluster's clock, with which to compare commit times. */
  public InstantSource clock() {
    return clock;
  }

  /** Returns a bookmark without {@linkplain ConsumerCursors#floatsAtOldest floating cursors}. */
  public FeedBookmark anchored(FeedBookmark bookmark) {
    return ConsumerCursors.floatsAtOldest(bookmark)
        ? ConsumerCursors.anchoredAtOldest(
            bookmark, record, explained(feed.oldest(record.getKeys())))
        : bookmark;
  }

  /** Returns the next page of a bookmark that {@linkplain Backlog#isIn is in the backlog}. */
  public Feed.Page backlogPage(FeedBookmark from) {
    ChangesResult result = backlog.read(from, previous);
    FeedBookmark next = result.getFeed().getNext();
    return new Feed.Page(
        FeedBookmarks.within(from, FeedBookmarks.span(next)),
        result,
        FeedBookmarks.update(from, next),
        0);
  }

  /** Returns the pages after a bookmark that has left the backlog. Subscribers must not block. */
  public Flow.Publisher<Feed.Page> follow(FeedBookmark from) {
    return feed.follow(
        request(FeedRead.newBuilder().setFrom(from))
            .setWantBefore(previous)
            .setWaitMillis(WAIT_MILLIS)
            .build(),
        Runnable::run);
  }

  /** Returns the age of the oldest change after a bookmark, or the duration of its scan so far. */
  public Duration lag(FeedBookmark bookmark) {
    long oldest = FeedBookmarks.isScanning(bookmark) ? record.getStartedMillis() : Long.MAX_VALUE;
    if (Backlog.isIn(bookmark)) {
      var unused = lag(backlog.skip(bookmark)); // fails if a gap follows the backlog
    }
    FeedBookmark left = anchored(bookmark);
    while (left.getCursorsCount() > 0) {
      ChangesResult page = read(left, 1, /* withPrevious= */ false);
      FeedBookmark next = page.getFeed().getNext();
      boolean found = page.getChangesCount() > 0;
      if (found && page.getChanges(0).getEvent().getTimeMillis() > 0) {
        oldest = Math.min(oldest, page.getChanges(0).getEvent().getTimeMillis());
      }
      left =
          found || page.getFeed().getCaughtUp()
              ? ConsumerCursors.outside(left, FeedBookmarks.span(next))
              : FeedBookmarks.update(left, next);
    }
    return oldest == Long.MAX_VALUE
        ? Duration.ZERO
        : Duration.ofMillis(Math.max(1, clock.millis() - oldest));
  }

  /**
   * Adds the deletions and expiries that a page omits because the scan had not reached their keys.
   * An instance may have handled such a row, and died before it stored its bookmark.
   *
   * <p>The removals are among the changes that the shard examined for the page. It limits their
   * bytes, including previous values.
   */
  public Feed.Page withUnscannedRemovals(Feed.Page page) {
    if (!FeedBookmarks.isScanning(page.from())) {
      return page;
    }
    List<Change> changes = new ArrayList<>();
    FeedBookmark left =
        ConsumerCursors.behind(FeedBookmarks.scannedTo(page.from(), null), page.next());
    FeedBookmark end = FeedBookmarks.scannedTo(page.next(), null);
    while (left.getCursorsCount() > 0) {
      ChangesResult all = read(left, 0, previous);
      changes.addAll(ConsumerCursors.unscannedRemovals(all.getChangesList(), page.from(), end));
      left = ConsumerCursors.behind(FeedBookmarks.update(left, all.getFeed().getNext()), end);
    }
    return new Feed.Page(
        page.from(),
        page.result().toBuilder()
            .clearChanges()
            .addAllChanges(ConsumerCursors.merged(changes, page.changes()))
            .build(),
        page.next(),
        page.sentNanos());
  }

  /** Reads a page for its keys, or for its previous values too. */
  private ChangesResult read(FeedBookmark from, int limit, boolean withPrevious) {
    if (Backlog.isIn(from)) {
      return backlog.read(from, withPrevious);
    }
    FeedRead.Builder read =
        FeedRead.newBuilder().setFrom(from).setKeysOnly(!withPrevious).setLimit(limit);
    return explained(feed.read(request(read).setWantBefore(withPrevious).build()));
  }

  private <T> T explained(CompletionStage<T> read) {
    try {
      return await(read);
    } catch (CapstanException e) {
      throw explain(e);
    }
  }

  private ReadChanges.Builder request(FeedRead.Builder read) {
    return ReadChanges.newBuilder().setKeys(record.getKeys()).setFeed(read);
  }

  /**
   * Returns the failure of a read, with the cause and remedy if the consumer has missed changes.
   */
  public CapstanException explain(Throwable thrown) {
    return ConsumerGaps.explain(
        id, record, thrown, () -> await(client.cluster()).keyspace(id.keyspace()));
  }

  static <T> T await(CompletionStage<T> request) {
    try {
      return request.toCompletableFuture().join();
    } catch (CompletionException e) {
      throw CapstanException.from(e);
    }
  }
}
