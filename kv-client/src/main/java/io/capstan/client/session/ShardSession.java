package io.capstan.client.session;

/**
 * This client's deduplication session in one shard.
 *
 * <p>Thread safety: {@link #take} and {@link #release} are guarded by the owning {@link ShardIds}.
 * Any thread may read {@link #firstIncomplete()}.
 */
final class ShardSession {
  private final long id;
  private final SequenceWindow window;
  private volatile long firstIncomplete = 1;
  private volatile boolean holdsUnknown;

  ShardSession(long id, int windowSize) {
    this.id = id;
    this.window = new SequenceWindow(windowSize);
  }

  long id() {
    return id;
  }

  long firstIncomplete() {
    return firstIncomplete;
  }

  /** Records that a write of unknown outcome keeps its slot in the window, possibly forever. */
  void holdUnknown() {
    holdsUnknown = true;
  }

  boolean holdsUnknown() {
    return holdsUnknown;
  }

  /** Returns the next sequence number, or 0 if the window is full. */
  long take() {
    return window.take();
  }

  void release(long sequence) {
    window.release(sequence);
    firstIncomplete = window.firstIncomplete();
  }
}
