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
 */
final class Tail {
  private static final long NARROWING_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Identical readers advance in a few groups, each of which needs the same page. */
  private static final int SELECTED_MAX = 16;

  final ChangeDispatcher.Slot slot;
  final ParkedReaders parked = new ParkedReaders();
  final ChangeWindow window;
  private final ChangeDispatcher dispatcher;
  private final Set<PendingPage> hurried = new LinkedHashSet<>();
  private final Map<ReadChanges, ChangesResult> selected = new HashMap<>();

  Selection selection;

  /** The lowest position that has not been read completely. */
  long head;

  boolean polling;

  /** Whether a second reader has joined, so that the window is worth its memory. */
  boolean shared;

  /** Whether a reader has joined since the last sweep. */
  boolean used = true;

  /** The number of distinct key ranges that were parked when the last page arrived. */
  int ranges;

  /** The number of changes that have been read of the revision at the head. */
  private int offset;

  private ChangesResult status = ChangesResult.getDefaultInstance();
  private boolean continues;
  private boolean answered;
  private boolean caughtUp;
  private boolean probing;
  private long narrowedNanos;

  /** The highest revision at which any reader has asked for an early page. */
  private long target;

  Tail(
      ChangeDispatcher dispatcher,
      ChangeDispatcher.Slot slot,
      Selection selection,
      PendingPage first) {
    this.dispatcher = dispatcher;
    this.slot = slot;
    this.selection = selection;
    this.head = first.position();
    this.continues = first.request.getContinues();
    this.window = new ChangeWindow(dispatcher.windows, head);
    this.narrowedNanos = dispatcher.ticker.nanos();
  }

  /** Returns true if a reader would miss nothing here, and not wait for older changes. */
  boolean accepts(Selection wanted, long position) {
    return position >= window.start()
        && (position <= head || (polling && !isLagging()))
        && selection.covers(wanted);
  }

  private boolean isLagging() {
    return answered && !caughtUp && !ChangePages.isCaughtUp(status);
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
    reader.tail = this;
    parked.add(reader);
    if (!polling) {
      poll();
    }
    if (reader.target > 0) {
      hurry(reader);
    }
  }

  private ChangesResult select(PendingPage reader, Iterable<List<Change>> changes) {
    if (selected.size() > SELECTED_MAX) {
      selected.clear();
    }
    return selected.computeIfAbsent(
        reader.request, request -> ChangePages.select(request, changes, head, status));
  }

  /** Removes a reader, which keeps the position that it has reached implicitly. */
  void unpark(PendingPage reader) {
    unpark(reader, head);
  }

  private void unpark(PendingPage reader, long reached) {
    parked.remove(reader);
    hurried.remove(reader);
    reader.tail = null;
    if (answered) {
      reader.advance(reached, status);
      reader.confirm();
      reader.setbacks = 0;
    }
  }

  private void release(List<PendingPage> readers, Consumer<PendingPage> then) {
    readers.forEach(this::unpark);
    readers.forEach(then);
  }

  private void reportProgress(PendingPage reader) {
    reader.deliver(ChangePages.progress(reader.request, head, status));
  }

  /** Fails the readers of a source that may no longer read. */
  void refuse(ChangeSource source, Throwable refusal) {
    release(parked.of(source), reader -> reader.fail(refusal));
  }

  private void poll() {
    polling = !parked.isEmpty();
    if (!polling) {
      caughtUp = false;
      selected.clear();
      dispatcher.stopped(this);
      return;
    }
    ChangeSource sender = parked.sources().iterator().next();
    ReadChanges request = request(offset).setWaitMillis(ChangeDispatcher.POLL_MILLIS).build();
    dispatcher.send(sender, request, this::arrived, failure -> failed(sender, failure));
  }

  private ReadChanges.Builder request(int change) {
    ReadChanges.Builder request =
        ReadChanges.newBuilder().setKeys(selection.keys()).setContinues(continues);
    long id = slot.log().id();
    if (selection.slices().getCount() == 0) {
      return request
          .setShard((int) id)
          .setWantBefore(selection.before())
          .setFrom(Position.newBuilder().setRevision(head).setChange(change));
    }
    return request.setFeed(
        FeedRead.newBuilder()
            .setKeysOnly(!selection.values())
            .setFrom(FeedBookmarks.advance(FeedBookmarks.oldest(id, selection.slices()), head)));
  }

  private void arrived(ChangesResult page) {
    if (ChangePages.revealsSplit(page, selection)) {
      dissolve(answered ? dispatcher::route : dispatcher::readAfterSetback);
      return;
    }
    long now = dispatcher.ticker.nanos();
    ranges = parked.ranges();
    // A revision that spans several pages here may fit in one page for a narrower reader.
    long divided = page.getNext().getChange() != 0 ? ChangePages.end(page) : offset != 0 ? head : 0;
    advance(page);
    if (page.getChangesCount() > 0) {
      narrow(now);
      dispatch(page, divided);
    }
    release(parked.due(now), this::reportProgress);
    answerHurried();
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
    answered = true;
    continues = true;
    caughtUp |= ChangePages.isCaughtUp(page);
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
            dispatcher.catchUp.read(slot.log(), reader);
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
    boolean redundant = slot.exact() != null && dispatcher.crowdCovers(slot.log(), selection);
    if (redundant || current == null || (!current.equals(this) && current.succeeds(head))) {
      release(parked.all(), dispatcher::route);
    } else if (isLagging()) {
      release(
          parked.all().stream().filter(reader -> reader.position() > head).toList(),
          dispatcher::route);
    }
  }

  private boolean succeeds(long position) {
    return position >= window.start() && !isLagging();
  }

  /** Answers a parked reader once the head has passed its target. */
  void hurry(PendingPage reader) {
    if (answered && head > reader.target) {
      release(List.of(reader), this::reportProgress);
    } else {
      hurried.add(reader);
      target = Math.max(target, reader.target);
      probe();
    }
  }

  private void answerHurried() {
    List.copyOf(hurried).forEach(this::hurry);
  }

  /** Skips revisions without selected changes. Changes and errors are left to the long poll. */
  private void probe() {
    if (probing) {
      return;
    }
    probing = true;
    long from = head;
    long knownTarget = target;
    dispatcher.send(
        hurried.iterator().next().source,
        request(0).setMaxBytes(1).build(),
        page -> {
          probing = false;
          if (!ChangePages.hasChanges(page) && ChangePages.end(page) > head) {
            advance(page);
          }
          if (head > from || target > knownTarget) {
            answerHurried();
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
      dissolve(dispatcher::readAfterSetback);
    }
  }

  private void dissolve(Consumer<PendingPage> then) {
    dispatcher.remove(this);
    release(parked.all(), then);
  }
}
