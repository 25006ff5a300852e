package io.capstan.client.transport;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A pacer's bounded wait before a stream's next frame. Thread-safe. */
final class FrameDelay {
  private static final Duration WAIT_MAX = Duration.ofMillis(2);

  private final BooleanSupplier mayWait;
  private volatile @Nullable CompletableFuture<Boolean> current;

  /** Creates a delay. Whoever makes {@code mayWait} false must call {@link #end} afterward. */
  FrameDelay(BooleanSupplier mayWait) {
    this.mayWait = mayWait;
  }

  /** Returns true if a wait has begun. {@code resume} then runs once, on any thread. */
  boolean begin(Runnable resume, Timers timers) {
    if (!mayWait.getAsBoolean()) {
      return false;
    }
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    current = ended;
    if (!mayWait.getAsBoolean()) { // another thread may have ended the previous wait instead
      ended.complete(true);
      return false;
    }
    Futures.reportFailure(timers.completeAfter(WAIT_MAX, ended, false));
    Futures.onCompletion(ended, (inTime, failure) -> resume.run());
    return true;
  }

  boolean isWaiting() {
    CompletableFuture<Boolean> wait = current;
    return wait != null && !wait.isDone();
  }

  void end() {
    CompletableFuture<Boolean> wait = current;
    if (wait != null) {
      wait.complete(true);
    }
  }
}
