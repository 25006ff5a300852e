package io.capstan.server.frontend.rest.consumers;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.consumer.ConsumerCursors;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.history.PendingPage;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Futures;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.WatchRequest;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/** A caller's reads of one incarnation of a change feed. Immutable. */
record SourceFeed(Call call, Keyspace keyspace, KeyRange keys) {
  /** Long enough for waiting polls to share their reads with each other, and with watches. */
  private static final int SHARED_WAIT_MILLIS = 5_000;

  private static final Duration SHARED_TIMEOUT = Duration.ofSeconds(10);

  /** Returns the bookmark at which a new consumer starts. */
  CompletionStage<FeedBookmark> start(WatchRequest.Start start) {
    FeedBookmark all = FeedBookmarks.oldest(0, ShardLayout.slicesOf(keyspace, keys));
    return locate(all, /* atEnd= */ true)
        .thenCompose(now ->
            switch (start) {
              case START_OLDEST -> oldest(now);
              case START_SCAN -> completedFuture(FeedBookmarks.withScan(now));
              default -> completedFuture(now);
            });
  }

  /** Returns the bookmark before the oldest retained changes of a bookmark's feed and slices. */
  CompletionStage<FeedBookmark> oldest(FeedBookmark like) {
    return locate(FeedBookmarks.oldest(like.getId(), FeedBookmarks.span(like)), /* atEnd= */ false);
  }

  private CompletionStage<FeedBookmark> locate(FeedBookmark from, boolean atEnd) {
    return inEachShard(from, part -> read(FeedBookmarks.probe(part).toBuilder().setNow(atEnd)))
        .thenApply(
            pages -> pages.stream().map(ChangePage::start).reduce(SourceFeed::join).orElseThrow());
  }

  private static FeedBookmark join(FeedBookmark first, FeedBookmark second) {
    if (first.getId() != second.getId()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the change feed is restarting; try again");
    }
    return FeedBookmarks.update(first, second);
  }

  /** Reads pages concurrently until they cover all slices of a bookmark, even after a split. */
  CompletionStage<List<ChangePage>> inEachShard(
      FeedBookmark bookmark, Function<FeedBookmark, CompletionStage<ChangePage>> read) {
    CompletionStage<List<ChangePage>> all = completedFuture(List.of());
    for (FeedBookmark part : divide(bookmark)) {
      CompletionStage<List<ChangePage>> pages =
          read.apply(part)
              .thenCompose(page ->
                  inEachShard(ConsumerCursors.outside(part, FeedBookmarks.span(page.next())), read)
                      .thenApply(rest -> concat(List.of(page), rest)));
      all = all.thenCombine(pages, SourceFeed::concat);
    }
    return all;
  }

  private static List<ChangePage> concat(List<ChangePage> first, List<ChangePage> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private List<FeedBookmark> divide(FeedBookmark bookmark) {
    return bookmark.getCursorsCount() == 0
        ? List.of()
        : FeedBookmarks.divide(bookmark, call.backend.state().layout(), keyspace);
  }

  /** Reads a page from the shard that has the first slice of the bookmark, without waiting. */
  CompletionStage<ChangePage> read(FeedRead.Builder read) {
    return read(read, /* previous= */ false);
  }

  CompletionStage<ChangePage> read(FeedRead.Builder read, boolean previous) {
    FeedBookmark from = read.getFrom();
    var operation = Operation.newBuilder().setReadChanges(request(read).setWantBefore(previous));
    return StoreAccess.execute(call, keyspace.getName(), keyspace.getIncarnation(), operation)
        .thenApply(outcome -> ChangePage.of(from, outcome.getReadChanges()));
  }

  private ReadChanges.Builder request(FeedRead.Builder read) {
    return ReadChanges.newBuilder().setKeys(keys).setFeed(read);
  }

  /**
   * Waits until a change may follow a bookmark, but at most for the given time. The stage never
   * fails, because the next read reports what is wrong.
   */
  CompletionStage<Boolean> await(FeedBookmark bookmark, Duration wait) {
    CompletableFuture<Boolean> woken = new CompletableFuture<>();
    Futures.onCompletion(call.ended, (ended, failure) -> woken.complete(false));
    for (FeedBookmark part : divide(bookmark)) {
      ReadChanges signal =
          request(FeedRead.newBuilder().setFrom(part))
              .setContinues(true)
              .setWaitMillis(SHARED_WAIT_MILLIS)
              .setMaxBytes(1)
              .build();
      PendingPage page =
          call.backend.gateway().awaitChanges(call.caller, keyspace, signal, SHARED_TIMEOUT);
      Futures.onCompletion(page, (result, failure) -> woken.complete(true));
      Futures.onCompletion(woken, (result, failure) -> page.cancel(false));
    }
    return call.backend.timers().completeAfter(wait, woken, false);
  }
}
