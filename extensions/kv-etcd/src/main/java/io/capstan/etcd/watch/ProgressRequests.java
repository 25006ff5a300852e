package io.capstan.etcd.watch;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The progress requests of one stream. As in etcd, the answer is a single response for all
 * watchers. Clients resume after its revision, so every watcher must have sent all events up to
 * that revision, and none beyond it. Busy watchers rarely meet at one revision, so those that are
 * ahead wait briefly for the others. Confined to the watch thread.
 */
final class ProgressRequests {
  /** The length of the alternating periods in which watchers are held back and run freely. */
  private static final long PERIOD_MILLIS = 250;

  private final WatchStream stream;
  private final Collection<Watcher> watchers;

  /** The watchers that were behind the target when it was last computed, and still are. */
  private final Set<Watcher> behind = new HashSet<>();

  /** The revision that the pending answer must reach, or 0 if no answer is pending. */
  private long requested;

  private boolean holding;
  private long answers;

  /** Creates the state for a live view of the stream's watchers. */
  ProgressRequests(WatchStream stream, Collection<Watcher> watchers) {
    this.stream = stream;
    this.watchers = watchers;
  }

  /** Registers a request that arrived when {@code latest} was the latest revision. */
  void request(long latest) {
    boolean first = requested == 0;
    requested = latest;
    if (first) {
      alternate(answers);
    } else {
      resumeWatchers();
      answerIfSynced();
    }
  }

  private void alternate(long answersBefore) {
    if (answers == answersBefore) {
      holding = !holding;
      stream.later(PERIOD_MILLIS, () -> alternate(answersBefore));
      resumeWatchers();
      answerIfSynced();
    }
  }

  /** Returns the revision that all watchers should reach promptly, or 0. */
  long target() {
    return requested == 0 ? 0 : Math.max(requested, stream.outbox().highestRevision());
  }

  /** Returns the highest revision that a watcher may send now. */
  long ceiling() {
    return holding ? target() : Long.MAX_VALUE;
  }

  /** Notes that a watcher has advanced or stopped. */
  void advanced(Watcher watcher) {
    if (!watcher.isBehind(target()) && behind.remove(watcher) && behind.isEmpty()) {
      answerIfSynced();
    }
  }

  private void answerIfSynced() {
    long target = target();
    behind.clear();
    watchers.stream().filter(watcher -> watcher.isBehind(target)).forEach(behind::add);
    behind.forEach(Watcher::catchUp);
    if (target == 0 || !behind.isEmpty()) {
      return;
    }
    // An answer would make the client rewind a watcher that starts in the future. etcd sends none.
    if (watchers.stream().noneMatch(watcher -> watcher.startsAfter(target + 1))) {
      stream.outbox().send(stream.response(WatchStream.NO_WATCHER, target).build());
    }
    requested = 0;
    holding = false;
    answers++;
    resumeWatchers();
  }

  private void resumeWatchers() {
    List.copyOf(watchers).forEach(Watcher::deliverWhenReady);
  }
}
