package io.capstan.server.strong.raft;

import io.capstan.runtime.Flushes;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import org.apache.ratis.util.DataBlockingQueue;

/**
 * Non-blocking access to a Raft log, for the event loop and the log writer. Neither may wait for
 * the log's lock, because an append holds it while the writer's queue is full. Thread-safe.
 */
public final class LogLock {
  /** This many of the largest entries, and one more append, fit into Ratis's queue of 64 MiB. */
  private static final int QUEUED_MAX = 8;

  /** Bounds the time for which an append occupies its thread. Ratis queues 4,096 entries. */
  private static final int APPENDED_MAX = 256;

  private final ReentrantReadWriteLock.WriteLock lock;
  private final DataBlockingQueue<?> writerQueue;

  LogLock(ReentrantReadWriteLock lock, DataBlockingQueue<?> writerQueue) {
    this.lock = lock.writeLock();
    this.writerQueue = writerQueue;
  }

  /**
   * Runs a step under the write lock if that is free, and then the step's {@link Flushes}. The step
   * must not acquire the division's lock, unless the caller holds it already.
   *
   * @return false if the lock was taken, and otherwise the step's result
   */
  public boolean tryRun(BooleanSupplier step) {
    if (!lock.tryLock()) {
      return false;
    }
    boolean[] result = {false};
    Flushes.after(() -> {
      try {
        result[0] = step.getAsBoolean();
      } finally {
        lock.unlock();
      }
    });
    return result[0];
  }

  boolean isHeldByCurrentThread() {
    return lock.isHeldByCurrentThread();
  }

  /** Returns true if the lock's holder can append the entries of one request without waiting. */
  public boolean hasRoomFor(int entries) {
    return entries <= APPENDED_MAX && writerQueue.getNumElements() <= QUEUED_MAX;
  }
}
