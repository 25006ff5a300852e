package io.capstan.client.watch;

import io.capstan.client.session.HeldToken;
import io.capstan.history.ChangeDispatcher;
import io.capstan.history.ChangeSource;
import io.capstan.history.PendingPage;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ReadChanges;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * The long polls of one client's STRONG watches, which share requests through a {@link
 * ChangeDispatcher}. Thread-safe.
 *
 * <p>The requests have a session of their own. Each reader's session gets its floors before a page
 * is delivered, so that SESSION reads are not older than the page.
 */
public final class WatchPolls {
  /** The rate at which the positions of idle readers are brought up to date, over all of them. */
  private static final int QUIET_PAGES_PER_SECOND = 256;

  private final ChangeDispatcher dispatcher;
  private final HeldToken defaultSession;
  private final HeldToken session = new HeldToken(Optional.empty());
  private final AtomicInteger waiting = new AtomicInteger();

  WatchPolls(HeldToken defaultSession, Ticker ticker, Timers timers) {
    this.defaultSession = defaultSession;
    this.dispatcher = new ChangeDispatcher(ticker, timers, ChangeDispatcher.REMOTE);
  }

  /** Returns the session in which a {@link ChangeSource} must send the polls. */
  public HeldToken session() {
    return session;
  }

  /**
   * Returns one watch's access to the polls.
   *
   * @param header equal for the senders that are interchangeable
   * @param own the reader's session, or empty for the client's default one
   * @param quiet whether to wait longer than requested while there are many readers
   */
  public ChangeReader reader(
      OperationHeader header, ChangeSource sender, Optional<HeldToken> own, boolean quiet) {
    return new Reader(header, sender, own.orElse(defaultSession), quiet);
  }

  private final class Reader implements ChangeReader {
    private final OperationHeader header;
    private final ChangeSource sender;
    private final HeldToken ownSession;
    private final boolean quiet;

    private Reader(
        OperationHeader header, ChangeSource sender, HeldToken ownSession, boolean quiet) {
      this.header = header;
      this.sender = sender;
      this.ownSession = ownSession;
      this.quiet = quiet;
    }

    @Override
    public <T> CompletionStage<T> read(ReadChanges request, Function<ChangesResult, T> result) {
      int seconds = 1 + waiting.getAndIncrement() / QUIET_PAGES_PER_SECOND;
      PendingPage pending =
          dispatcher.read(
              header,
              quiet ? request.toBuilder().setWaitMillis(seconds * 1_000).build() : request,
              sender);
      CompletableFuture<T> read =
          pending.thenApply(page -> {
            ownSession.merge(session.current());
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
}
