package io.capstan.client.transport;

import io.capstan.runtime.Timers;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The delay of a frame of STRONG gets and writes until a node without spare CPU time has answered
 * the writes before it. Read-modify-write traffic would otherwise send several small frames during
 * each log entry, and each of them would need its own leadership confirmation.
 *
 * <p>Only a frame that follows a substantial mix of gets and one shard's writes waits. The writes
 * of several shards fill their entries better if they arrive early. Any other operation ends the
 * delay. Thread-safe; the counts of a frame are approximate.
 */
final class UpdatePacer {
  /** The size of the previous frame below which fuller frames save too little. */
  static final int OPERATIONS_MIN = 8;

  /** With more gets per write, the gets would lose more by waiting than the node saves. */
  static final int GETS_PER_WRITE_MAX = 5;

  private final AtomicInteger queuedGets = new AtomicInteger();
  private final AtomicInteger queuedWrites = new AtomicInteger();
  private final AtomicInteger unansweredWrites = new AtomicInteger();
  private final FrameDelay delay = new FrameDelay(this::mayWait);
  private volatile boolean isUrgent;
  private volatile int writtenShard;
  private volatile boolean spansShards;
  private volatile boolean followsUpdates;
  private volatile boolean isSaturated;

  void getQueued() {
    queuedGets.incrementAndGet();
  }

  void writeQueued(int shard) {
    if (queuedWrites.getAndIncrement() == 0) {
      writtenShard = shard;
    } else if (shard != writtenShard) {
      spansShards = true;
    }
  }

  /** Records that the next frame must not wait. */
  void expedite() {
    if (!isUrgent) {
      isUrgent = true;
      delay.end();
    }
  }

  void frameSent() {
    int gets = queuedGets.getAndSet(0);
    int writes = queuedWrites.getAndSet(0);
    followsUpdates =
        !isUrgent
            && !spansShards
            && gets > 0
            && gets + writes >= OPERATIONS_MIN
            && gets <= GETS_PER_WRITE_MAX * writes;
    isUrgent = false;
    spansShards = false;
  }

  void writeSent() {
    unansweredWrites.incrementAndGet();
  }

  /** Records that a write was answered, lost or canceled. */
  void writeEnded() {
    if (unansweredWrites.decrementAndGet() == 0) {
      delay.end();
    }
  }

  void setSaturated(boolean saturated) {
    isSaturated = saturated;
  }

  /** Returns true if the next frame should wait. {@code resume} then runs once, on any thread. */
  boolean defer(Runnable resume, Timers timers) {
    return delay.begin(resume, timers);
  }

  boolean isDelaying() {
    return delay.isWaiting();
  }

  private boolean mayWait() {
    return isSaturated && followsUpdates && !isUrgent && unansweredWrites.get() > 0;
  }
}
