package io.capstan.server.replication.log;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.replication.ShardSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of writes and barriers waiting for a shard's next log entry, bounded by count and
 * bytes. Thread-safe, with a single consumer that blocks in {@link #take}.
 */
final class BatchQueue {
  private final ShardSettings settings;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition notEmpty = lock.newCondition();
  // The fields below are guarded by lock.
  private final ArrayDeque<Pending> queue = new ArrayDeque<>();
  private int queuedBytes;
  private boolean processing;
  private boolean closed;

  BatchQueue(ShardSettings settings) {
    this.settings = settings;
  }

  /** Enqueues a request and returns null, or returns the refusal. Call {@link #wake} afterward. */
  @Nullable CapstanException offer(Pending pending) {
    lock.lock();
    try {
      if (closed) {
        return CapstanException.of(Failure.UNAVAILABLE, "the shard is closing");
      }
      if (queue.size() >= settings.queueMax()
          || queuedBytes + (long) pending.bytes() > settings.queueBytesMax()) {
        return full();
      }
      queue.addLast(pending);
      queuedBytes += pending.bytes();
      return null;
    } finally {
      lock.unlock();
    }
  }

  /** Wakes the thread blocked in {@link #take}. */
  void wake() {
    lock.lock();
    try {
      notEmpty.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Returns true if the queue is empty and the consumer is not processing a batch. */
  boolean isIdle() {
    lock.lock();
    try {
      return queue.isEmpty() && !processing;
    } finally {
      lock.unlock();
    }
  }

  int size() {
    lock.lock();
    try {
      return queue.size();
    } finally {
      lock.unlock();
    }
  }

  /** Blocks for a request, then removes as many as fit in one entry. Empty only once closed. */
  List<Pending> take() {
    lock.lock();
    try {
      processing = false;
      while (queue.isEmpty() && !closed) {
        notEmpty.await();
      }
      processing = true;
      return poll();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      closed = true;
      return List.of();
    } finally {
      lock.unlock();
    }
  }

  private List<Pending> poll() {
    List<Pending> batch = new ArrayList<>();
    int commands = 0;
    long bytes = 0;
    for (Pending next = queue.peekFirst(); next != null; next = queue.peekFirst()) {
      commands += next instanceof Pending.Write ? 1 : 0;
      bytes += next.bytes();
      boolean fits =
          commands <= settings.entryCommandsMax() && bytes <= settings.entryBytesTarget();
      if (!fits && !batch.isEmpty()) {
        break;
      }
      batch.add(next);
      queue.removeFirst();
      queuedBytes -= next.bytes();
    }
    return batch;
  }

  boolean hasDuplicateOf(Pending pending) {
    lock.lock();
    try {
      return queue.stream().anyMatch(pending::isDuplicateOf);
    } finally {
      lock.unlock();
    }
  }

  List<Pending> removeExpired(long nowNanos) {
    lock.lock();
    try {
      List<Pending> expired = new ArrayList<>();
      queue.removeIf(pending -> pending.deadlineNanos() - nowNanos <= 0 && expired.add(pending));
      expired.forEach(pending -> queuedBytes -= pending.bytes());
      return expired;
    } finally {
      lock.unlock();
    }
  }

  /** Closes the queue, unblocks {@link #take}, and returns the requests that were still queued. */
  List<Pending> close() {
    lock.lock();
    try {
      closed = true;
      List<Pending> remaining = List.copyOf(queue);
      queue.clear();
      queuedBytes = 0;
      notEmpty.signal();
      return remaining;
    } finally {
      lock.unlock();
    }
  }

  private CapstanException full() {
    return CapstanException.of(
            Failure.OVERLOADED,
            String.format(
                "the shard's write queue is full with %d requests of %d bytes; limits queueMax ="
                    + " %d, queueBytesMax = %d",
                queue.size(), queuedBytes, settings.queueMax(), settings.queueBytesMax()))
        .withRetryAfterMillis(settings.retryAfterMillis());
  }
}
