package io.capstan.client.transport;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The delay of a frame of STRONG gets while a busy node confirms the previous frame. The gets would
 * wait at the node for that round anyway. With several leaders, each response would otherwise cause
 * a small frame to every node.
 *
 * <p>Any other operation ends the delay. Thread-safe.
 */
final class ReadPacer {
  private static final Duration WAIT_MAX = Duration.ofMillis(2);

  /** The outstanding operations below which fuller frames save too little. */
  static final int OPERATIONS_MIN = 16;

  private volatile boolean isUrgent;
  private volatile boolean awaitsRound;
  private volatile @Nullable CompletableFuture<Boolean> delay;

  /** Records that the next frame must not wait. */
  void expedite() {
    if (!isUrgent) {
      isUrgent = true;
      endDelay();
    }
  }

  void frameSent() {
    awaitsRound = !isUrgent;
    isUrgent = false;
  }

  void frameReceived() {
    awaitsRound = false;
    endDelay();
  }

  /** Returns true if the next frame should wait. {@code resume} then runs once, on any thread. */
  boolean defer(int outstanding, Runnable resume, Timers timers) {
    if (outstanding < OPERATIONS_MIN || !mayWait()) {
      return false;
    }
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    delay = ended;
    if (!mayWait()) { // another thread may have ended the previous delay instead
      ended.complete(true);
      return false;
    }
    Futures.reportFailure(timers.completeAfter(WAIT_MAX, ended, false));
    Futures.onCompletion(ended, (inTime, failure) -> resume.run());
    return true;
  }

  boolean isDelaying() {
    CompletableFuture<Boolean> current = delay;
    return current != null && !current.isDone();
  }

  private boolean mayWait() {
    return awaitsRound && !isUrgent;
  }

  private void endDelay() {
    CompletableFuture<Boolean> current = delay;
    if (current != null) {
      current.complete(true);
    }
  }
}
