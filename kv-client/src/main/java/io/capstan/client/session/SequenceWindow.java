package io.capstan.client.session;

/**
 * The sliding window of a session's outstanding sequence numbers. It spans at most {@code size}
 * numbers from the first incomplete one (writes.md R6). Guarded by its owner's lock.
 */
final class SequenceWindow {
  private final boolean[] released;
  private long next = 1;
  private long firstIncomplete = 1;

  SequenceWindow(int size) {
    if (size < 1) {
      throw new IllegalArgumentException("the window size must be at least 1, not " + size);
    }
    this.released = new boolean[size];
  }

  /** Returns the next sequence number, or 0 if the window is full. */
  long take() {
    return next - firstIncomplete < released.length ? next++ : 0;
  }

  /** Marks a sequence number as completed or abandoned. Idempotent. */
  void release(long sequence) {
    if (sequence < firstIncomplete || sequence >= next) {
      return;
    }
    released[slot(sequence)] = true;
    while (firstIncomplete < next && released[slot(firstIncomplete)]) {
      released[slot(firstIncomplete)] = false;
      firstIncomplete++;
    }
  }

  /** Returns the lowest sequence number that has not been released. */
  long firstIncomplete() {
    return firstIncomplete;
  }

  private int slot(long sequence) {
    return (int) (sequence % released.length);
  }
}
