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
 * The synchronization of a replica's applier with its {@link Pin}s (protocols/snapshots.md R25).
 * Pins are taken between entries, and learn of each entry in their window before it is visible.
 *
 * <p>Thread-safe. Only the apply thread ever waits.
 */
public final class Pins {
  /** The longest time for which pins can delay an entry, unless their cut spans distant nodes. */
  public static final Duration PAUSE_MAX = Duration.ofMillis(500);

  /** The same limit for any cut. */
  public static final Duration DISTANT_PAUSE_MAX = Duration.ofMillis(2500);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition resumed = lock.newCondition();

  // Guarded by lock.
  private final Set<PinWindow> open = new LinkedHashSet<>();
  private final Set<PinWindow> pausing = new LinkedHashSet<>();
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
   * Takes a pin now, or after the write in progress. The stage may complete on the apply thread, so
   * dependent work needs an executor.
   */
  CompletionStage<Pin> take(Pin.Mode mode, Supplier<Pin> capture) {
    return CompletableFuture.supplyAsync(
        () -> {
          Pin pin = capture.get();
          if (mode != Pin.Mode.PIVOT) {
            open.add(pin.window());
          }
          if (mode == Pin.Mode.PAUSING) {
            pausing.add(pin.window());
          }
          return pin;
        },
        this::betweenWrites);
  }

  private void betweenWrites(Runnable task) {
    locked(
        () -> {
          if (writing) {
            afterWrite.add(task);
          } else {
            task.run();
          }
        });
  }

  void resume(PinWindow window) {
    locked(
        () -> {
          if (pausing.remove(window)) {
            resumed.signal();
          }
        });
  }

  void end(PinWindow window) {
    locked(() -> open.remove(window));
    resume(window);
  }

  /**
   * Runs the write that makes an entry visible. Its changes are computed only if a pin needs them.
   */
  void write(Supplier<PinWindow.Changes> changes, Runnable write) {
    locked(
        () -> {
          awaitResumed();
          if (!open.isEmpty()) {
            PinWindow.Changes entry = changes.get();
            open.forEach(window -> window.add(entry));
          }
          writing = true;
        });
    try {
      write.run();
    } finally {
      locked(
          () -> {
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
        pausing.forEach(PinWindow::markDelayed);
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
        pausing.stream().mapToLong(PinWindow::pauseNanos).reduce(PAUSE_MAX.toNanos(), Math::max);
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
