package io.capstan.jepsen.nemesis;

import java.util.concurrent.atomic.AtomicLong;

/** The evidence that connections were silently dropped. Thread-safe. */
public final class DroppedConnections {
  private final AtomicLong discardedBytes = new AtomicLong();

  void discard(int bytes) {
    discardedBytes.addAndGet(bytes);
  }

  /** Returns the number of bytes that were sent on the connections after the drop. */
  long discardedBytes() {
    return discardedBytes.get();
  }
}
