package io.capstan.client.transport;

import io.capstan.runtime.Timers;

/**
 * The delay of a frame of STRONG gets while a busy node confirms the previous frame. The gets would
 * wait at the node for that round anyway. With several leaders, each response would otherwise cause
 * a small frame to every node.
 *
 * <p>Any other operation ends the delay. Thread-safe.
 */
final class ReadPacer {
  /** The outstanding operations below which fuller frames save too little. */
  static final int OPERATIONS_MIN = 16;

  private final FrameDelay delay = new FrameDelay(this::mayWait);
  private volatile boolean isUrgent;
  private volatile boolean awaitsRound;

  /** Records that the next frame must not wait. */
  void expedite() {
    if (!isUrgent) {
      isUrgent = true;
      delay.end();
    }
  }

  void frameSent() {
    awaitsRound = !isUrgent;
    isUrgent = false;
  }

  void frameReceived() {
    awaitsRound = false;
    delay.end();
  }

  /** Returns true if the next frame should wait. {@code resume} then runs once, on any thread. */
  boolean defer(int outstanding, Runnable resume, Timers timers) {
    return outstanding >= OPERATIONS_MIN && delay.begin(resume, timers);
  }

  boolean isDelaying() {
    return delay.isWaiting();
  }

  private boolean mayWait() {
    return awaitsRound && !isUrgent;
  }
}
