package io.capstan.client.watch;

import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * One shard of a keyspace with history, as a watch reads it.
 *
 * @param shared reads changes through the client's shared polls
 * @param own reads changes with a request of its own, in the caller's session
 * @param range reads rows
 */
public record WatchedShard(
    int id,
    ChangeReader shared,
    Function<ReadChanges, CompletionStage<ChangesResult>> own,
    Function<Range, CompletionStage<HistoryResult>> range) {

  /** Returns the source of the changes from {@code first} on. */
  public <T> Watch.Source<T> source(ReadChanges first, Function<ChangesResult, T> toPage) {
    ReadChanges request = first.toBuilder().setShard(id).setWaitMillis(Watch.WAIT_MILLIS).build();
    // Without a position, the start depends on the floors of the caller's own session.
    return request.hasFrom()
        ? poll(request, toPage)
        : () -> own.apply(request).thenApply(page -> arrival(request, page, toPage));
  }

  private <T> Watch.Source<T> poll(ReadChanges request, Function<ChangesResult, T> toPage) {
    return () -> shared.read(request, page -> arrival(request, page, toPage));
  }

  private <T> Watch.Arrival<T> arrival(
      ReadChanges request, ChangesResult page, Function<ChangesResult, T> toPage) {
    ReadChanges following = request.toBuilder().setFrom(page.getNext()).setContinues(true).build();
    return next -> {
      next.accept(poll(following, toPage));
      return toPage.apply(page);
    };
  }
}
