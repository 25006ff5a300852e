package io.capstan.server.strong.apply;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The synchronization of a replica's applier with its {@link ReadView}s (protocols/snapshots.md
 * R25). Views are opened between entries, and learn of each entry in their window before it is
 * visible.
 *
 * <p>Thread-safe. Only the apply thread ever waits.
 */
public final class ReadViews {
  /**
   * The longest time for which views can delay an entry, unless their snapshot point spans distant
   * nodes.
   */
  public static final Duration PAUSE_MAX = Duration.ofMillis(500);

  /** The same limit for any snapshot point. */
  public static final Duration DISTANT_PAUSE_MAX = Duration.ofMillis(2500);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition resumed = lock.newCondition();

  // Guarded by lock.
  private final Set<ViewWindow> open = new LinkedHashSet<>();
  private final Set<ViewWindow> pausing = new LinkedHashSet<>();
  private final List<Runnable> afterWrite = new ArrayList<>();
  private boolean writing;

  private volatile long latestTerm;
  private volatile long readyTerm;

  /** Records the term of a confirmed read, which waited for all entries of earlier terms. */
  public void markReadyIn(long term) {
    readyTerm = term;
  }

  public boolean isReadyIn(long term) {
    return readyTerm == term;
  }

  /** Records an entry's term before any of its effects is visible. */
  void applying(long term) {
    latestTerm = term;
  }

  /**
   * Returns true if the rows may reflect an entry of a later term. The given term's leader must
   * then discard what it has read, because its successor may be paused before that entry.
   */
  public boolean isPast(long term) {
    return latestTerm > term;
  }

  /** Returns true if applying an entry would block. */
  public boolean isPaused() {
    lock.lock();
    try {
      return !pausing.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Opens a view now, or after the write in progress. The stage may complete on the apply thread,
   * so dependent work needs an executor.
   */
  CompletionStage<ReadView> take(ReadView.Mode mode, Supplier<ReadView> capture) {
    return CompletableFuture.supplyAsync(
        () -> {
          ReadView readView = capture.get();
          if (mode != ReadView.Mode.PIVOT) {
            open.add(readView.window());
          }
          if (mode == ReadView.Mode.PAUSING) {
            pausing.add(readView.window());
          }
          return readView;
        },
        this::betweenWrites);
  }

  private void betweenWrites(Runnable task) {
    locked(() -> {
      if (writing) {
        afterWrite.add(task);
      } else {
        task.run();
      }
    });
  }

  void resume(ViewWindow window) {
    locked(() -> {
      if (pausing.remove(window)) {
        resumed.signal();
      }
    });
  }

  void end(ViewWindow window) {
    locked(() -> open.remove(window));
    resume(window);
  }

  /**
   * Runs the write that makes an entry visible. Its changes are computed only if a view needs them.
   */
  void write(Supplier<ViewWindow.Changes> changes, Runnable write) {
    locked(() -> {
      awaitResumed();
      if (!open.isEmpty()) {
        ViewWindow.Changes entry = changes.get();
        open.forEach(window -> window.add(entry));
      }
      writing = true;
    });
    try {
      write.run();
    } finally {
      locked(() -> {
        writing = false;
        afterWrite.forEach(Runnable::run);
        afterWrite.clear();
      });
    }
  }

  /** Ending a pause early is safe, because the entry then counts as a change in the window. */
  private void awaitResumed() {
    long waitedNanos = 0;
    try {
      while (!pausing.isEmpty() && waitedNanos < pauseNanosMax()) {
        pausing.forEach(ViewWindow::markDelayed);
        long limitNanos = pauseNanosMax();
        waitedNanos = limitNanos - resumed.awaitNanos(limitNanos - waitedNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    pausing.clear();
  }

  private long pauseNanosMax() {
    long asked =
        pausing.stream().mapToLong(ViewWindow::pauseNanos).reduce(PAUSE_MAX.toNanos(), Math::max);
    return Math.min(asked, DISTANT_PAUSE_MAX.toNanos());
  }

  private void locked(Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
  }
}
