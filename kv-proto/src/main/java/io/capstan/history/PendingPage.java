package io.capstan.history;

import io.capstan.error.CapstanException;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ReadChanges;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link ChangeDispatcher#read}, which inside this package is called a reader.
 * Canceling it releases the reader. The public methods are thread-safe, and the others need the
 * dispatcher's lock.
 */
public final class PendingPage extends CompletableFuture<ChangesResult> {
  final Object scope;
  final ChangeSource source;
  final Selection selection;
  final long deadlineNanos;
  private final ChangeDispatcher dispatcher;

  // Guarded by the dispatcher.

  /** The remaining request. While the reader is parked, it has also reached its tail's head. */
  private ReadChanges request;

  /** The tail at which the reader is parked, if any. */
  private @Nullable Tail tail;

  /** The shard's status when the request last advanced, or null if it has not. */
  private @Nullable ChangesResult status;

  /** The revision after which an empty page is wanted, or 0. */
  private long progressTarget;

  /** The number of consecutive tails that failed this reader. */
  private int tailFailures;

  /** The reader's number among those that parked at its tail, which orders equal deadlines. */
  private long arrival;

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
    dispatcher.update(() -> {
      progressTarget = revision;
      if (tail != null) {
        tail.requestProgress(this);
      }
    });
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean canceled = super.cancel(mayInterruptIfRunning);
    dispatcher.update(() -> {
      if (tail != null) {
        tail.unpark(this);
      }
    });
    return canceled;
  }

  ReadChanges request() {
    return request;
  }

  long progressTarget() {
    return progressTarget;
  }

  long arrival() {
    return arrival;
  }

  void parkAt(Tail tail, long arrival) {
    this.tail = tail;
    this.arrival = arrival;
  }

  void leaveTail() {
    tail = null;
  }

  /** Counts a tail that has failed this reader, and returns the number of those in a row. */
  int countTailFailure() {
    return ++tailFailures;
  }

  void resetTailFailures() {
    tailFailures = 0;
  }

  /** Returns true if a replica has accepted the position, in this read or an earlier one. */
  boolean isAccepted() {
    return request.getContinues();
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

  /**
   * Skips positions at which the reader's keys did not change, and records that a replica has
   * accepted the reader's position.
   */
  void advance(long position, ChangesResult latest) {
    if (position > position()) {
      request = ChangePages.advance(request, position);
      status = latest;
    }
    if (!isAccepted()) {
      request = request.toBuilder().setContinues(true).build();
    }
  }

  void deliver(ChangesResult page) {
    dispatcher.afterUpdate(() -> {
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
