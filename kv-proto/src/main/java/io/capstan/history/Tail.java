package io.capstan.history;

import io.capstan.error.CapstanException;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedRead;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A series of long polls on behalf of the readers that are parked at it. It polls only while it has
 * readers. Guarded by the dispatcher.
 *
 * <p>Invariant: no change that a parked reader wants is between its position and {@link #head}.
 *
 * <p>Three events change the {@link State}. A dash means that the state stays.
 *
 * <pre>
 *                            a page arrives, and ends          the next poll is due,
 * state         a reader     before the     at the             but no reader is
 *               parks        log's end      log's end          parked
 * ------------  -----------  -------------  -----------------  ---------------------
 * NEW           STARTING     IDLE           IDLE_SYNCED        -
 * STARTING      -            SYNCING        SYNCED             NEW
 * SYNCING       -            -              SYNCED             IDLE
 * SYNCED        -            -              -                  IDLE
 * IDLE          SYNCING      -              IDLE_SYNCED        -
 * IDLE_SYNCED   SYNCED       -              -                  -
 * </pre>
 *
 * <p>A failure that may pass leaves the state alone, and the poll is repeated after a pause. Any
 * other failure of the shard, or a split, makes the tail {@linkplain #dissolve dissolve}. The
 * dispatcher also removes a tail that has stopped polling, unless readers keep returning to it.
 *
 * <p>A reader can {@linkplain #requestProgress request progress}, as in etcd. Because a long poll
 * cannot be ended early, the tail then sends a <em>probe</em> beside it: a request that does not
 * wait, and only moves the head. A late probe is the only page that reaches a tail without a poll.
 */
final class Tail {
  private static final long NARROWING_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Identical readers advance in a few groups, each of which needs the same page. */
  private static final int SELECTED_MAX = 16;

  /** The states, whose transitions are listed in the class comment. */
  private enum State {
    /** No poll is in flight, and no replica has confirmed the head. */
    NEW,
    /** The tail polls, but no replica has confirmed the head yet. */
    STARTING,
    /** The tail polls, and has not reached the end of the log since it started or resumed. */
    SYNCING,
    /** The tail polls, and has reached the end of the log. A later burst does not change that. */
    SYNCED,
    /** The readers have left. The head and the window remain for those that return. */
    IDLE,
    /** Like {@link #IDLE}, but a late probe has reached the end of the log. */
    IDLE_SYNCED;

    State afterParking() {
      return switch (this) {
        case NEW -> STARTING;
        case IDLE -> SYNCING;
        case IDLE_SYNCED -> SYNCED;
        case STARTING, SYNCING, SYNCED -> this;
      };
    }

    State afterPage(boolean atEndOfLog) {
      return switch (this) {
        case NEW, IDLE -> atEndOfLog ? IDLE_SYNCED : IDLE;
        case STARTING, SYNCING -> atEndOfLog ? SYNCED : SYNCING;
        case SYNCED, IDLE_SYNCED -> this;
      };
    }

    State afterLastPoll() {
      return switch (this) {
        case STARTING -> NEW;
        case SYNCING, SYNCED -> IDLE;
        case NEW, IDLE, IDLE_SYNCED -> this;
      };
    }
  }

  private final ChangeDispatcher dispatcher;
  private final ChangeDispatcher.Slot slot;
  private final ParkedReaders parked = new ParkedReaders();
  private final ChangeWindow window;

  /** Whether a replica had already accepted the first reader's position. */
  private final boolean startAccepted;

  /** The parked readers that want a page as soon as the head has passed their target. */
  private final Set<PendingPage> awaitingProgress = new LinkedHashSet<>();

  /** The pages that were built at the current head, by request. */
  private final Map<ReadChanges, ChangesResult> selected = new HashMap<>();

  private State state = State.NEW;

  /** The keys and values that the polls read, which cover those of every parked reader. */
  private Selection selection;

  /** The lowest position that has not been read completely. */
  private long head;

  /** The number of changes that have been read of the revision at the head. */
  private int offset;

  /** The page that last moved the head, without its changes. */
  private ChangesResult status = ChangesResult.getDefaultInstance();

  /** The number of distinct key ranges that were parked when the last page arrived. */
  private int fanOut;

  /** The number of times that a reader has parked here. */
  private long arrivals;

  private long narrowedNanos;

  /** The highest target of any progress request so far. */
  private long progressTarget;

  // The three flags below are independent of the state, and of each other.

  /** Whether a probe is in flight. There is at most one. */
  private boolean probing;

  /** Whether a second read has come to the slot, so that the window is worth its memory. */
  private boolean shared;

  /** Whether the tail has polled, or a read has come to it, since the last sweep. */
  private boolean used = true;

  Tail(
      ChangeDispatcher dispatcher,
      ChangeDispatcher.Slot slot,
      Selection selection,
      PendingPage first,
      ChangeWindow.Budget windows) {
    this.dispatcher = dispatcher;
    this.slot = slot;
    this.selection = selection;
    this.head = first.position();
    this.startAccepted = first.isAccepted();
    this.window = new ChangeWindow(windows, head);
    this.narrowedNanos = dispatcher.nanos();
  }

  ChangeDispatcher.Slot slot() {
    return slot;
  }

  Selection selection() {
    return selection;
  }

  long head() {
    return head;
  }

  int fanOut() {
    return fanOut;
  }

  boolean hasReaders() {
    return !parked.isEmpty();
  }

  /** Returns a copy of the parked readers' distinct sources. */
  List<ChangeSource> sources() {
    return List.copyOf(parked.sources());
  }

  /** Returns true if a poll is in flight, or will be repeated after a pause. */
  boolean isPolling() {
    return state == State.STARTING || state == State.SYNCING || state == State.SYNCED;
  }

  /** Returns true if a replica has answered, so that the head and the status are its own. */
  private boolean isConfirmed() {
    return state != State.NEW && state != State.STARTING;
  }

  /** Returns true if the tail is known to have a backlog. A resumed tail has none at first. */
  private boolean isLagging() {
    return (state == State.SYNCING || state == State.IDLE) && !ChangePages.isCaughtUp(status);
  }

  /** Returns true if the window has all selected changes from a position up to the head. */
  boolean retains(long position) {
    return position >= window.start();
  }

  /** Records that a read other than the first has come to this tail's slot. */
  void markShared() {
    shared = true;
    used = true;
  }

  /** Begins a new interval between sweeps, and returns true if the last one saw any use. */
  boolean survivesSweep() {
    boolean survives = used || isPolling();
    used = isPolling();
    return survives;
  }

  /** Frees the window of a tail that the dispatcher has removed. */
  void discardWindow() {
    window.discardBefore(Long.MAX_VALUE);
  }

  /** Returns true if a reader would miss nothing here, and not wait for older changes. */
  boolean accepts(Selection wanted, long position) {
    return retains(position)
        && (position <= head || (isPolling() && !isLagging()))
        && selection.covers(wanted);
  }

  /** Answers an accepted reader from the window, or parks it. */
  void join(PendingPage reader) {
    if (reader.position() < head) {
      ChangesResult page = select(reader, window.since(reader.position()));
      if (ChangePages.hasChanges(page)) {
        reader.deliver(page);
        return;
      }
    }
    reader.parkAt(this, arrivals++);
    parked.add(reader);
    if (!isPolling()) {
      state = state.afterParking();
      poll();
    }
    if (reader.progressTarget() > 0) {
      requestProgress(reader);
    }
  }

  private ChangesResult select(PendingPage reader, Iterable<List<Change>> changes) {
    if (selected.size() > SELECTED_MAX) {
      selected.clear();
    }
    return selected.computeIfAbsent(
        reader.request(), request -> ChangePages.select(request, changes, head, status));
  }

  /** Removes a reader, which keeps the position that it has reached implicitly. */
  void unpark(PendingPage reader) {
    unpark(reader, head);
  }

  private void unpark(PendingPage reader, long reached) {
    parked.remove(reader);
    awaitingProgress.remove(reader);
    reader.leaveTail();
    if (isConfirmed()) {
      reader.advance(reached, status);
      reader.resetTailFailures();
    }
  }

  private void release(List<PendingPage> readers, Consumer<PendingPage> then) {
    readers.forEach(this::unpark);
    readers.forEach(then);
  }

  private void reportProgress(PendingPage reader) {
    reader.deliver(ChangePages.progress(reader.request(), head, status));
  }

  /** Fails the readers of a source that may no longer read. */
  void refuse(ChangeSource source, Throwable refusal) {
    release(parked.of(source), reader -> reader.fail(refusal));
  }

  private void poll() {
    if (parked.isEmpty()) {
      state = state.afterLastPoll();
      selected.clear();
      // Readers are likely to return to the window of a shared tail, unless another replaced it.
      if (!shared || !equals(dispatcher.current(slot))) {
        dispatcher.remove(this);
      }
      return;
    }
    ChangeSource sender = parked.sources().iterator().next();
    ReadChanges request = request(offset).setWaitMillis(ChangeDispatcher.POLL_MILLIS).build();
    dispatcher.send(sender, request, this::arrived, failure -> failed(sender, failure));
  }

  private ReadChanges.Builder request(int change) {
    ReadChanges.Builder request =
        ReadChanges.newBuilder()
            .setKeys(selection.keys())
            .setWantBefore(selection.before())
            .setContinues(startAccepted || isConfirmed());
    long id = slot.log().id();
    if (selection.slices().getCount() == 0) {
      return request
          .setShard((int) id)
          .setFrom(Position.newBuilder().setRevision(head).setChange(change));
    }
    return request.setFeed(
        FeedRead.newBuilder()
            .setKeysOnly(!selection.values())
            .setFrom(FeedBookmarks.advance(FeedBookmarks.oldest(id, selection.slices()), head)));
  }

  private void arrived(ChangesResult page) {
    if (ChangePages.revealsSplit(page, selection)) {
      dissolve(isConfirmed() ? dispatcher::route : dispatcher::readAfterTailFailure);
      return;
    }
    long now = dispatcher.nanos();
    fanOut = parked.ranges();
    // A revision that spans several pages here may fit in one page for a narrower reader.
    long divided = page.getNext().getChange() != 0 ? ChangePages.end(page) : offset != 0 ? head : 0;
    advance(page);
    if (page.getChangesCount() > 0) {
      narrow(now);
      dispatch(page, divided);
    }
    release(parked.due(now), this::reportProgress);
    answerProgressRequests();
    handOver();
    poll();
  }

  private void advance(ChangesResult page) {
    if (ChangePages.end(page) >= head) {
      head = ChangePages.end(page);
      offset = page.getNext().getChange();
      status = page.toBuilder().clearChanges().build();
      selected.clear();
    }
    if (offset != 0) {
      window.discardBefore(head + 1);
    }
    state = state.afterPage(ChangePages.isCaughtUp(page));
  }

  private void dispatch(ChangesResult page, long dividedRevision) {
    if (shared && offset == 0) {
      window.add(page);
    } else {
      window.discardBefore(head);
    }
    parked.forEachAffected(
        page.getChangesList(),
        (reader, changes) -> {
          if (reader.position() <= dividedRevision) {
            unpark(reader, dividedRevision);
            dispatcher.catchUp(slot.log(), reader);
            return;
          }
          ChangesResult own = select(reader, List.of(changes));
          if (ChangePages.hasChanges(own)) {
            unpark(reader, 0);
            reader.deliver(own);
          }
        });
  }

  /** Stops reading the keys and values that only departed readers wanted. */
  private void narrow(long nowNanos) {
    if (nowNanos - narrowedNanos >= NARROWING_NANOS) {
      narrowedNanos = nowNanos;
      selection =
          parked.all().stream()
              .map(reader -> reader.selection)
              .reduce((a, b) -> a.widen(b, slot.log().slices()))
              .filter(selection::covers)
              .orElse(selection);
    }
  }

  /**
   * Moves readers to the tail that has replaced this one, or reroutes those that are ahead of a
   * lagging tail.
   */
  private void handOver() {
    Tail current = dispatcher.current(slot);
    boolean redundant = slot.exact() != null && dispatcher.commonTailServes(slot.log(), selection);
    if (redundant || current == null || (!current.equals(this) && current.succeeds(head))) {
      release(parked.all(), dispatcher::route);
    } else if (isLagging()) {
      release(
          parked.all().stream().filter(reader -> reader.position() > head).toList(),
          dispatcher::route);
    }
  }

  /** Returns true if readers at a position lose nothing by moving here from an older tail. */
  private boolean succeeds(long position) {
    return retains(position) && !isLagging();
  }

  /** Answers a parked reader once the head has passed its target. */
  void requestProgress(PendingPage reader) {
    if (isConfirmed() && head > reader.progressTarget()) {
      release(List.of(reader), this::reportProgress);
    } else {
      awaitingProgress.add(reader);
      progressTarget = Math.max(progressTarget, reader.progressTarget());
      probe();
    }
  }

  private void answerProgressRequests() {
    List.copyOf(awaitingProgress).forEach(this::requestProgress);
  }

  /** Skips revisions without selected changes. Changes and errors are left to the long poll. */
  private void probe() {
    if (probing) {
      return;
    }
    probing = true;
    long from = head;
    long knownTarget = progressTarget;
    dispatcher.send(
        awaitingProgress.iterator().next().source,
        request(0).setMaxBytes(1).build(),
        page -> {
          probing = false;
          if (!ChangePages.hasChanges(page) && ChangePages.end(page) > head) {
            advance(page);
          }
          if (head > from || progressTarget > knownTarget) {
            answerProgressRequests();
          }
        },
        failure -> probing = false);
  }

  private void failed(ChangeSource sender, Throwable failure) {
    if (ChangeDispatcher.concernsOnlySender(failure)) {
      refuse(sender, failure);
      poll();
    } else if (CapstanException.from(failure).failure().mayPass()) {
      release(parked.timed(), reader -> reader.fail(failure));
      if (parked.isEmpty()) {
        poll();
      } else {
        dispatcher.afterPause(this::poll, shutDown -> dissolve(reader -> reader.fail(failure)));
      }
    } else {
      // The failure may not apply to a reader with fewer keys or a later position.
      dissolve(dispatcher::readAfterTailFailure);
    }
  }

  /** Removes this tail, and passes each of its readers to an action. */
  private void dissolve(Consumer<PendingPage> then) {
    dispatcher.remove(this);
    release(parked.all(), then);
  }
}
