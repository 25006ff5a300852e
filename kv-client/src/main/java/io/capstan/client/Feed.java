package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.util.Stages;
import io.capstan.client.watch.ChangeReader;
import io.capstan.client.watch.FeedWatch;
import io.capstan.client.watch.Watch;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Function;

/**
 * The change feed of a STRONG keyspace, at the level of the protocol. Applications usually want
 * {@link Watches} instead. Immutable.
 *
 * <p>Stages complete like those of {@link AsyncKeyspace}. Unless that view sets a level, reads are
 * STRONG, because a partitioned replica would report no changes.
 */
public final class Feed {
  private final AsyncKeyspace keyspace;

  /** The keyspace's incarnation, or 0 for whichever has the name. */
  private final int incarnation;

  /**
   * One shard's response to a reader that follows the feed.
   *
   * @param from the bookmark from which the page was read, for only the slices that it covers
   * @param next the bookmark after this page and all earlier ones, for all followed slices
   * @param sentNanos the time on the client's ticker before the request was sent
   */
  public record Page(FeedBookmark from, ChangesResult result, FeedBookmark next, long sentNanos) {
    public List<Change> changes() {
      return result.getChangesList();
    }

    /** Returns the slices that this page covers. */
    public SliceRange slices() {
      return FeedBookmarks.span(from);
    }

    /** Returns the bookmark just after one of this page's changes, for all followed slices. */
    public FeedBookmark after(Change change) {
      return FeedBookmarks.update(next, FeedBookmarks.after(from, change));
    }
  }

  Feed(AsyncKeyspace keyspace, int incarnation) {
    RequestOptions options = keyspace.options();
    this.keyspace =
        options.level().equals(Level.KEYSPACE_DEFAULT)
            ? keyspace.with(options.withLevel(Level.STRONG))
            : keyspace;
    this.incarnation = incarnation;
  }

  /** Returns a feed whose requests fail once that incarnation is dropped or replaced. */
  public Feed boundTo(int keyspaceIncarnation) {
    return new Feed(keyspace, keyspaceIncarnation);
  }

  Feed boundIn(ClusterView view) {
    return incarnation == 0 ? boundTo(keyspace.incarnation(view)) : this;
  }

  /** Returns the bookmark after all changes so far, for the slices that can hold the keys. */
  public CompletionStage<FeedBookmark> now(KeyRange keys) {
    return keyspace
        .view()
        .thenCompose(view ->
            locate(
                keys,
                FeedBookmarks.oldest(0, ShardLayout.slicesOf(described(view), keys)),
                /* atEnd= */ true));
  }

  /** Returns the bookmark before the keys' oldest retained changes, which expires with them. */
  public CompletionStage<FeedBookmark> oldest(KeyRange keys) {
    return now(keys)
        .thenCompose(now ->
            locate(
                keys,
                FeedBookmarks.oldest(now.getId(), FeedBookmarks.span(now)),
                /* atEnd= */ false));
  }

  /** Asks each shard of a bookmark for the position of its first change, or of its end. */
  private CompletionStage<FeedBookmark> locate(KeyRange keys, FeedBookmark from, boolean atEnd) {
    return divide(from)
        .thenCompose(parts ->
            Stages.allOf(
                parts.stream()
                    .map(part -> locateInShard(keys, part, atEnd).toCompletableFuture())
                    .toList()))
        .thenApply(parts -> parts.stream().reduce(this::join).orElseThrow());
  }

  /** Takes further requests if the shard has been split. */
  private CompletionStage<FeedBookmark> locateInShard(
      KeyRange keys, FeedBookmark from, boolean atEnd) {
    FeedRead.Builder probe = FeedBookmarks.probe(from).toBuilder().setNow(atEnd);
    return read(ReadChanges.newBuilder().setKeys(keys).setFeed(probe).build())
        .thenCompose(page -> {
          FeedBookmark first = FeedBookmarks.before(from, page);
          SliceRange rest = SliceRanges.remove(FeedBookmarks.span(from), FeedBookmarks.span(first));
          return rest.getCount() == 0
              ? CompletableFuture.completedFuture(first)
              : locateInShard(keys, FeedBookmarks.within(from, rest), atEnd)
                  .thenApply(others -> join(first, others));
        });
  }

  private FeedBookmark join(FeedBookmark first, FeedBookmark second) {
    if (first.getId() != second.getId()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the change feed of keyspace '%s' is restarting; try again".formatted(keyspace.name()));
    }
    return FeedBookmarks.update(first, second);
  }

  /** Divides a bookmark among the shards that the client knows, in slice order. */
  public CompletionStage<List<FeedBookmark>> divide(FeedBookmark bookmark) {
    return keyspace.view().thenApply(view -> divide(view, bookmark));
  }

  private List<FeedBookmark> divide(ClusterView view, FeedBookmark bookmark) {
    FeedBookmarks.check(bookmark);
    return FeedBookmarks.divide(bookmark, view.layout(), described(view));
  }

  /**
   * Reads one page from the shard that has the first slice of the request's bookmark. The page
   * covers only the slices of its own bookmark. The deadline is extended by the request's wait.
   */
  public CompletionStage<ChangesResult> read(ReadChanges request) {
    FeedBookmark from = request.getFeed().getFrom();
    try {
      FeedBookmarks.check(from);
    } catch (CapstanException e) {
      return CompletableFuture.failedFuture(e);
    }
    return keyspace
        .confinedTo(incarnation, keyspace.deadline().plusMillis(request.getWaitMillis()))
        .submitTo(
            incarnation,
            Operation.newBuilder().setReadChanges(request).build(),
            view -> target(view, from.getCursors(0).getFirstSlice()))
        .thenApply(this::pageOf);
  }

  private Target target(ClusterView view, int slice) {
    if (incarnation == 0 && view.isEventual(keyspace.name())) {
      throw unsupported();
    }
    io.capstan.v1.Keyspace described = described(view);
    Shard shard = view.layout().shardOf(described, slice);
    return ShardLayout.isPinned(described)
        ? view.pinnedTarget(shard.getId())
        : view.targetOf(shard);
  }

  /** Refuses the page of history that a node of an earlier release returns instead. */
  private ChangesResult pageOf(Outcome outcome) {
    if (!outcome.getReadChanges().hasFeed()) {
      throw unsupported();
    }
    return outcome.getReadChanges();
  }

  private CapstanException unsupported() {
    return CapstanException.of(
        Failure.OPERATION_UNSUPPORTED,
        "keyspace '%s' has no change feed; use a STRONG keyspace with --feed"
            .formatted(keyspace.name()));
  }

  /** Returns the defaults for an unknown keyspace, so that a node reports the error. */
  private io.capstan.v1.Keyspace described(ClusterView view) {
    return view.keyspace(keyspace.name()).orElse(io.capstan.v1.Keyspace.getDefaultInstance());
  }

  /**
   * Returns a publisher that follows a bookmark over all its shards, through splits and merges.
   * Each change is delivered once, in order per key. Every response is a page, even if it is empty.
   *
   * <p>Pages are read on demand, and at most one per shard is buffered. Transient failures are
   * retried until the subscription is canceled. A subscription stays with the incarnation of the
   * keyspace in which it started.
   *
   * @param template the start bookmark, and the keys, wait and flags of every request. {@code
   *     max_bytes} and {@code now} are ignored
   * @param signals the executor that calls subscribers
   */
  public Flow.Publisher<Page> follow(ReadChanges template, Executor signals) {
    Watch.Source<Page> start =
        () -> keyspace.view().thenApply(view -> boundIn(view).watch(template).plan());
    return Watch.publisher(() -> start, signals, keyspace.watchCalls().timers());
  }

  /** Returns a watch with requests of its own, so that each page's send time is known. */
  private FeedWatch<Page> watch(ReadChanges template) {
    ChangeReader own =
        new ChangeReader() {
          @Override
          public <T> CompletionStage<T> read(
              ReadChanges request, Function<ChangesResult, T> result) {
            return Feed.this.read(request).thenApply(result);
          }
        };
    return new FeedWatch<>(keyspace.watched(), this::divide, own, template, Page::new);
  }

  /** Returns a watch that shares requests with the client's others. Requires a bound feed. */
  <T> FeedWatch<T> sharedWatch(
      ReadChanges selection, FeedBookmark from, boolean quiet, FeedWatch.Pages<T> toPage) {
    ReadChanges template =
        selection.toBuilder()
            .setWaitMillis(Watch.WAIT_MILLIS)
            .setFeed(FeedRead.newBuilder().setFrom(from))
            .build();
    ChangeReader shared = PollSender.reader(keyspace, incarnation, quiet);
    return new FeedWatch<>(keyspace.watched(), this::divide, shared, template, toPage);
  }
}
