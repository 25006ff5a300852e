package io.capstan.server.transport.budget;

import io.capstan.error.CapstanException;

/**
 * The memory that one call holds in one pool. It is released when the call ends, and later changes
 * are ignored, so it cannot leak. Thread-safe; racing threads may each exceed the limit once.
 */
public final class CallReservation {
  private final MemoryPool.Share share;

  // Written under this monitor.
  private volatile long bytes;
  private boolean closed;

  CallReservation(MemoryPool.Share share) {
    this.share = share;
  }

  /** Returns true if an item of this size could be added. */
  public boolean hasRoom(long size) {
    return share.hasRoom(size, size);
  }

  boolean hasRoomWithHeadroom(long size) {
    return share.hasRoomWithHeadroom(size);
  }

  /** Adds an item if the pool has room for it. */
  public boolean tryAdd(long size) {
    boolean fits = hasRoom(size);
    if (fits) {
      add(size);
    }
    return fits;
  }

  public void release(long size) {
    add(-size);
  }

  /** Returns the OVERLOADED error for an item that does not fit. */
  public CapstanException shortage() {
    return share.shortage();
  }

  long bytes() {
    return bytes;
  }

  boolean tryResize(long size) {
    boolean fits = size <= bytes || share.hasRoom(size, size - bytes);
    if (fits) {
      resize(size);
    }
    return fits;
  }

  /** Sets the size regardless of the limit. */
  void resize(long size) {
    if (size != bytes) {
      synchronized (this) {
        add(size - bytes);
      }
    }
  }

  synchronized void add(long size) {
    if (!closed) {
      bytes += size;
      share.add(size);
    }
  }

  synchronized void close() {
    resize(0);
    closed = true;
  }
}
