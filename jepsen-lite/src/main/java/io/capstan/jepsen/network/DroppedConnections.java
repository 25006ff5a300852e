package io.capstan.jepsen.network;

import java.util.concurrent.atomic.AtomicLong;

/** The evidence that connections were silently dropped. Thread-safe. */
public final class DroppedConnections {
  private final AtomicLong discardedBytes = new AtomicLong();

  public void discard(int bytes) {
    discardedBytes.addAndGet(bytes);
  }

  /** Returns the number of bytes that were sent on the connections after the drop. */
  public long discardedBytes() {
    return discardedBytes.get();
  }
}
