package io.capstan.history;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A multiplexer that serves the long polls of many watches from one long poll per shard, for
 * histories and change feeds alike.
 *
 * <p>A reader that has all changes is parked at a {@link Tail}. There it has no request or timer,
 * changes of other keys do not touch it, and its position advances with the tail's. A reader that
 * lags sends its own requests until it can park. Nothing is queued for a slow reader.
 *
 * <p>A tail reads the common prefix of its readers' keys. A reader outside it starts a wider tail,
 * to which the old one hands its readers after its next page.
 *
 * <p>A reader is in one of three states, which resemble etcd's synced and unsynced watchers. Every
 * read begins with {@link #route}, which chooses among them.
 *
 * <pre>
 * state        event                                             next state
 * -----------  ------------------------------------------------  -----------
 * (routing)    a tail's window has changes for the reader        done
 *              a tail accepts the reader, or starts for it       parked
 *              the reader is behind, or must be checked          catching up
 * parked       its keys change                                   done
 *              its deadline or its progress target is reached    done
 *              a revision with its keys spans several pages      catching up
 *              its tail is replaced or redundant, or lags it     (routing)
 *              its shard splits                                  (routing) [1]
 *              the poll fails, but may succeed later             done [2]
 *              the poll fails permanently                        catching up
 *              its source may no longer read                     done
 * catching up  its page is empty, and at the end of the log      (routing) [3]
 *              any other page, or a failure                      done
 *
 * [1] Catching up, if that was the tail's first page.
 * [2] A reader that waits UNTIL_CHANGED stays parked.
 * [3] Done, if its deadline or progress target is reached, or the page reveals a split.
 * </pre>
 *
 * <p>Each object writes only its own fields. The dispatcher owns the set of tails, a {@link Tail}
 * owns its position and its parked readers, {@link CatchUpReads} owns the readers that catch up,
 * and a {@link PendingPage} owns its request. The dispatcher's lock guards them all.
 *
 * <p>Thread-safe. Sources and dependent stages run outside the lock, and must not block.
 */
public final class ChangeDispatcher {
  /** The {@code wait_millis} of a reader that needs no periodic empty pages. */
  public static final int UNTIL_CHANGED = Integer.MAX_VALUE;

  /** The number of exact polls for a node, which always shares one poll per shard. */
  public static final int LOCAL = 0;

  /** The number of exact polls for a client, which should not download unwatched values. */
  public static final int REMOTE = 256;

  static final int POLL_MILLIS = 1_000;

  /** The number of key ranges from which a common tail is preferred to an exact one. */
  private static final int FAN_OUT_MIN = 32;

  /** The number of consecutive failed tails after which a reader still retries without a pause. */
  private static final int IMMEDIATE_RETRIES_MAX = 2;

  private static final Duration SWEEP = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofMillis(200);

  /** The tasks that follow this thread's update. The running one stays at the front. */
  private static final ThreadLocal<Queue<Runnable>> DEFERRED =
      ThreadLocal.withInitial(ArrayDeque::new);

  private final Ticker ticker;
  private final Timers timers;
  private final int exactPollsMax;

  // Guarded by this.
  private final ChangeWindow.Budget windows = new ChangeWindow.Budget();
  private final CatchUpReads catchUpReads = new CatchUpReads(this);

  /** All tails, including replaced ones that have not handed over their readers yet. */
  private final Set<Tail> tails = new LinkedHashSet<>();

  /** The tail to which new readers of each slot go. */
  private final Map<Slot, Tail> current = new HashMap<>();

  /** Whether a sweep is scheduled, which is the case while there are tails. */
  private boolean sweeping;

  /**
   * One shard's sequence of changes.
   *
   * @param id the shard of a history, or the id of a feed
   * @param slices none for a history
   */
  record Log(Object scope, long id, SliceRange slices) {}

  /** The place of a tail: for readers with exactly one selection or, if that is null, for all. */
  record Slot(Log log, @Nullable Selection exact) {}

  /**
   * Creates a dispatcher.
   *
   * @param exactPollsMax the number of polls up to which only identical watches share one
   */
  public ChangeDispatcher(Ticker ticker, Timers timers, int exactPollsMax) {
    this.ticker = ticker;
    this.timers = timers;
    this.exactPollsMax = exactPollsMax;
  }

  /**
   * Returns a page as {@code source} would. A long wait is accurate to half a second, and an empty
   * page can always come early. Unless the request {@code continues} a watch, a replica checks its
   * position.
   *
   * @param scope equal for requests with the same keyspace incarnation and consistency level
   */
  public PendingPage read(Object scope, ReadChanges request, ChangeSource source) {
    PendingPage reader = new PendingPage(this, scope, request, source, ticker.nanos());
    if (canShare(request)) {
      update(() -> route(reader));
      return reader;
    }
    ReadChanges own = reader.isTimed() ? request : request.toBuilder().clearWaitMillis().build();
    Futures.onCompletion(
        completedFuture(own).thenCompose(source::send),
        (page, failure) -> {
          if (failure == null) {
            reader.complete(page);
          } else {
            reader.completeExceptionally(failure);
          }
        });
    return reader;
  }

  private static boolean canShare(ReadChanges request) {
    FeedRead feed = request.getFeed();
    return request.getWaitMillis() >= POLL_MILLIS
        && ChangePages.start(request) > 0
        && request.getFrom().getChange() == 0
        && !feed.getNow()
        && !feed.getTick()
        && !feed.getAwaitTransactions()
        && !FeedBookmarks.isScanning(feed.getFrom());
  }

  void route(PendingPage reader) {
    route(reader, /* caughtUp= */ false, /* atEnd= */ false);
  }

  /**
   * Passes a reader to a tail, or lets it catch up first.
   *
   * @param caughtUp whether the reader's own request has just reached the end of the log
   * @param atEnd whether it had also started there, so that a later tail starts in the future
   */
  private void route(PendingPage reader, boolean caughtUp, boolean atEnd) {
    if (reader.isDone()) {
      return;
    }
    Slot slot = slotOf(reader);
    Tail tail = current.get(slot);
    long position = reader.position();
    if (tail != null) {
      tail.markShared();
    }
    if (!reader.isAccepted() && !pollChecks(reader, tail)) {
      // Only a replica can refuse a new watch's position, for example because it was compacted.
      catchUp(slot.log(), reader);
    } else if (tail == null || !(tail.isPolling() || reader.isAccepted())) {
      // There is no tail, or an idle one, whose window would answer a new watch unchecked.
      start(slot, reader);
    } else if (tail.accepts(reader.selection, position)) {
      // The usual case, in which the reader needs no request of its own.
      tail.join(reader);
    } else if (atEnd || (tail.retains(position) && (caughtUp || position >= tail.head()))) {
      // The reader has nothing to catch up on. The tail reads too few keys, is idle or lagging
      // behind the reader, or starts in the future, so a new one replaces it.
      start(slot, reader);
    } else {
      // The reader is behind. A tail that started here would make the others wait for its backlog.
      catchUp(slot.log(), reader);
    }
  }

  /** Lets a reader send its own request, after which {@link #caughtUpTo} continues. */
  void catchUp(Log log, PendingPage reader) {
    catchUpReads.read(log, reader);
  }

  /** Returns true if the poll for a new reader equals its own request, and so would fail alike. */
  private static boolean pollChecks(PendingPage reader, @Nullable Tail tail) {
    return reader.request().getFeed().getFrom().getCursorsCount() <= 1
        && (tail == null
            || !tail.isPolling()
            || (tail.head() == reader.position() && tail.selection().equals(reader.selection)));
  }

  private Slot slotOf(PendingPage reader) {
    Log log = logOf(reader);
    Slot common = new Slot(log, null);
    Slot exact = new Slot(log, reader.selection);
    KeyRange keys = reader.selection.keys();
    if (!KeyRanges.contains(keys, keys.getStart())) {
      return exact; // An empty range has no prefix to share.
    }
    boolean hasRoom = current.size() < exactPollsMax || current.containsKey(exact);
    return hasRoom && !commonTailServes(log, reader.selection) ? exact : common;
  }

  /** Returns true if the common tail has a high fan-out, and already reads a selection. */
  boolean commonTailServes(Log log, Selection selection) {
    Tail common = current.get(new Slot(log, null));
    return common != null && common.fanOut() >= FAN_OUT_MIN && common.selection().covers(selection);
  }

  private static Log logOf(PendingPage reader) {
    if (!reader.request().hasFeed()) {
      return new Log(reader.scope, reader.request().getShard(), SliceRanges.NONE);
    }
    SliceRange own = reader.selection.slices();
    SliceRange shard;
    try {
      shard = reader.source.slicesOfShard(own.getFirst());
    } catch (RuntimeException unknown) {
      shard = own; // The request will report the cause.
    }
    long feed = reader.request().getFeed().getFrom().getId();
    return new Log(reader.scope, feed, SliceRanges.contains(shard, own) ? shard : own);
  }

  private void start(Slot slot, PendingPage first) {
    Tail old = current.get(slot);
    Selection selection = first.selection;
    if (old != null && old.hasReaders()) {
      selection = old.selection().widen(selection, slot.log().slices());
    } else if (old != null && !old.isPolling()) {
      remove(old);
    }
    Tail tail = new Tail(this, slot, selection, first, windows);
    if (old != null) {
      tail.markShared();
    }
    tails.add(tail);
    current.put(slot, tail);
    tail.join(first);
    if (!sweeping) {
      sweeping = true;
      later(SWEEP, this::sweep, shutDown -> {});
    }
  }

  /** Continues after a reader's own request. */
  void caughtUpTo(PendingPage reader, ChangesResult page) {
    long end = ChangePages.end(page);
    if (ChangePages.hasChanges(page)
        || !ChangePages.isCaughtUp(page)
        || ChangePages.revealsSplit(page, reader.selection)
        || reader.isDue(ticker.nanos())
        || (reader.progressTarget() > 0 && end > reader.progressTarget())) {
      reader.deliver(page);
      return;
    }
    boolean atEnd = end == reader.position();
    reader.advance(end, page);
    route(reader, /* caughtUp= */ true, atEnd);
  }

  /**
   * Sends the own request of a reader whose tail has failed, with backoff if that keeps happening.
   */
  void readAfterTailFailure(PendingPage reader) {
    if (reader.countTailFailure() <= IMMEDIATE_RETRIES_MAX) {
      catchUp(logOf(reader), reader);
    } else {
      afterPause(() -> catchUp(logOf(reader), reader), reader::fail);
    }
  }

  @Nullable Tail current(Slot slot) {
    return current.get(slot);
  }

  long nanos() {
    return ticker.nanos();
  }

  void remove(Tail tail) {
    tails.remove(tail);
    current.remove(tail.slot(), tail);
    tail.discardWindow();
  }

  /** Removes unused tails, and authorizes each distinct source of the others. */
  private void sweep() {
    for (Tail tail : List.copyOf(tails)) {
      if (!tail.survivesSweep()) {
        remove(tail);
      }
      List<ChangeSource> sources = tail.sources();
      afterUpdate(() -> sources.forEach(source -> authorize(tail, source)));
    }
    sweeping = !tails.isEmpty();
    if (sweeping) {
      later(SWEEP, this::sweep, shutDown -> {});
    }
  }

  private void authorize(Tail tail, ChangeSource source) {
    try {
      source.authorize();
    } catch (RuntimeException refusal) {
      update(() -> tail.refuse(source, refusal));
    }
  }

  static boolean concernsOnlySender(Throwable thrown) {
    Failure failure = CapstanException.from(thrown).failure();
    return failure == Failure.PERMISSION_DENIED || failure == Failure.UNAUTHENTICATED;
  }

  /** Sends a request after this update, and handles its outcome in another. */
  void send(
      ChangeSource source,
      ReadChanges request,
      Consumer<ChangesResult> onPage,
      Consumer<Throwable> onFailure) {
    afterUpdate(() ->
        Futures.onCompletion(
            completedFuture(request).thenCompose(source::send),
            (page, failure) ->
                update(
                    failure == null
                        ? () -> onPage.accept(page)
                        : () -> onFailure.accept(failure))));
  }

  /** Runs an update after a pause, unless the timers have shut down. */
  void afterPause(Runnable change, Consumer<Throwable> onShutdown) {
    later(PAUSE, change, onShutdown);
  }

  private void later(Duration delay, Runnable change, Consumer<Throwable> onShutdown) {
    try {
      timers.schedule(delay, () -> update(change));
    } catch (RejectedExecutionException shutDown) {
      onShutdown.accept(shutDown);
    }
  }

  /**
   * Changes the state under the lock, and then runs the tasks that the change has deferred. An
   * update within such a task leaves its tasks to the outer one, so the stack stays flat.
   */
  void update(Runnable change) {
    Queue<Runnable> deferred = DEFERRED.get();
    boolean outermost = deferred.isEmpty();
    try {
      synchronized (this) {
        change.run();
      }
    } finally {
      while (outermost && !deferred.isEmpty()) {
        Futures.reportFailure(CompletableFuture.runAsync(deferred.element(), Runnable::run));
        deferred.remove();
      }
    }
  }

  void afterUpdate(Runnable task) {
    DEFERRED.get().add(task);
  }
}
