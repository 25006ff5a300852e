package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.HeldToken;
import io.capstan.history.ChangeDispatcher;
import io.capstan.history.ChangeSource;
import io.capstan.history.PendingPage;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The long polls of one client's STRONG watches, which share requests through a {@link
 * ChangeDispatcher}. Thread-safe.
 *
 * <p>The requests have a session of their own. Each reader's session gets its floors before a page
 * is delivered, so that SESSION reads are not older than the page.
 */
final class WatchPolls {
  /** The rate at which the positions of idle readers are brought up to date, over all of them. */
  private static final int QUIET_PAGES_PER_SECOND = 256;

  private final ChangeDispatcher dispatcher;
  private final HeldToken defaultSession;
  private final Session session = new Session(new HeldToken(Optional.empty()));
  private final AtomicInteger waiting = new AtomicInteger();

  WatchPolls(HeldToken defaultSession, Ticker ticker, Timers timers) {
    this.defaultSession = defaultSession;
    this.dispatcher = new ChangeDispatcher(ticker, timers, ChangeDispatcher.REMOTE);
  }

  /**
   * Returns one watch's access to the polls.
   *
   * @param quiet whether to wait longer than requested while there are many readers
   */
  ChangeReader reader(AsyncKeyspace keyspace, int incarnation, boolean quiet) {
    Sender sender = new Sender(keyspace.header(incarnation), keyspace.in(session));
    return new Reader(sender, keyspace.session().orElse(defaultSession), quiet);
  }

  private final class Reader implements ChangeReader {
    private final Sender sender;
    private final HeldToken ownSession;
    private final boolean quiet;

    private Reader(Sender sender, HeldToken ownSession, boolean quiet) {
      this.sender = sender;
      this.ownSession = ownSession;
      this.quiet = quiet;
    }

    @Override
    public <T> CompletionStage<T> read(ReadChanges request, Function<ChangesResult, T> result) {
      int seconds = 1 + waiting.getAndIncrement() / QUIET_PAGES_PER_SECOND;
      PendingPage pending =
          dispatcher.read(
              sender.header,
              quiet ? request.toBuilder().setWaitMillis(seconds * 1_000).build() : request,
              sender);
      CompletableFuture<T> read =
          pending.thenApply(
              page -> {
                ownSession.merge(session.token());
                return result.apply(page);
              });
      Futures.onCompletion(
          read,
          (value, failure) -> {
            waiting.decrementAndGet();
            if (read.isCancelled()) {
              pending.cancel(false);
            }
          });
      return read;
    }
  }

  /** The route to a keyspace. Those with equal headers are interchangeable. */
  private record Sender(OperationHeader header, AsyncKeyspace keyspace) implements ChangeSource {
    @Override
    public CompletionStage<ChangesResult> send(ReadChanges request) {
      ReadChanges poll =
          request.toBuilder()
              .setWaitMillis(Math.min(request.getWaitMillis(), Watch.WAIT_MILLIS))
              .build();
      int incarnation = header.getKeyspaceIncarnation();
      return poll.hasFeed()
          ? new Feed(keyspace, incarnation).read(poll)
          : new ShardHistory(keyspace, incarnation, poll.getShard()).send(poll);
    }

    @Override
    public SliceRange slicesOfShard(int slice) {
      ClusterView view = keyspace.cachedView();
      ShardLayout layout = view.layout();
      return layout.hasChanged() && !ShardLayout.isPinned(keyspace.describedIn(view))
          ? SliceRanges.of(layout.shardOf(keyspace.describedIn(view), slice))
          : layout.initialSlices(layout.initialShardOf(slice).getId());
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Sender that && header.equals(that.header);
    }

    @Override
    public int hashCode() {
      return header.hashCode();
    }
  }
}
