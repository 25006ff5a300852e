package io.capstan.history;

import io.capstan.error.CapstanException;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ReadChanges;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The result of {@link ChangeDispatcher#read}. Canceling it releases the reader. Thread-safe. */
public final class PendingPage extends CompletableFuture<ChangesResult> {
  final Object scope;
  final ChangeSource source;
  final Selection selection;
  final long deadlineNanos;
  private final ChangeDispatcher dispatcher;

  // Guarded by the dispatcher.

  /** The remaining request. While the reader is parked, it has also reached its tail's head. */
  ReadChanges request;

  @Nullable Tail tail;

  /** The shard's status when the request last advanced, or null if it has not. */
  @Nullable ChangesResult status;

  /** The revision after which an empty page is wanted, or 0. */
  long target;

  /** The number of consecutive tails that failed this reader. */
  int setbacks;

  /** The tiebreaker between equal deadlines. */
  long sequence;

  PendingPage(
      ChangeDispatcher dispatcher,
      Object scope,
      ReadChanges request,
      ChangeSource source,
      long nowNanos) {
    this.dispatcher = dispatcher;
    this.scope = scope;
    this.request = request;
    this.source = source;
    this.selection = Selection.of(request);
    this.deadlineNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(request.getWaitMillis());
  }

  /** Ends the wait as soon as the page covers a committed revision, even if it has no changes. */
  public void completeAfterRevision(long revision) {
    dispatcher.update(
        () -> {
          target = revision;
          if (tail != null) {
            tail.hurry(this);
          }
        });
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean canceled = super.cancel(mayInterruptIfRunning);
    dispatcher.update(
        () -> {
          if (tail != null) {
            tail.unpark(this);
          }
        });
    return canceled;
  }

  long position() {
    return ChangePages.start(request);
  }

  boolean isTimed() {
    return request.getWaitMillis() != ChangeDispatcher.UNTIL_CHANGED;
  }

  /** Returns true if the deadline is nearer to the present than to the end of another poll. */
  boolean isDue(long nowNanos) {
    return isTimed()
        && deadlineNanos - nowNanos
            < TimeUnit.MILLISECONDS.toNanos(ChangeDispatcher.POLL_MILLIS / 2);
  }

  /** Skips positions at which the reader's keys did not change. */
  void advance(long position, ChangesResult latest) {
    if (position > position()) {
      request = ChangePages.advance(request, position);
      status = latest;
    }
  }

  /** Records that a replica has accepted the reader's position. */
  void confirm() {
    if (!request.getContinues()) {
      request = request.toBuilder().setContinues(true).build();
    }
  }

  void deliver(ChangesResult page) {
    dispatcher.afterUpdate(
        () -> {
          try {
            source.authorize();
            complete(page);
          } catch (RuntimeException refusal) {
            completeExceptionally(refusal);
          }
        });
  }

  /** Fails the read, unless a retry would lose the progress that the reader has not seen. */
  void fail(Throwable failure) {
    if (status != null && CapstanException.from(failure).failure().mayPass()) {
      deliver(ChangePages.progress(request, position(), status));
    } else {
      dispatcher.afterUpdate(() -> completeExceptionally(failure));
    }
  }
}
