package io.capstan.server.frontend.grpc;

import io.capstan.server.transport.budget.CallReservation;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The backpressure of one pipeline, and the memory of its frames. Each operation carries an equal
 * part of its frame's memory, so that one slow operation does not hold all of it. Thread-safe.
 */
final class PipelineIntake {
  private final int operationsMax;
  private final CallReservation memory;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicLong finishedBytes = new AtomicLong();
  private final AtomicReference<@Nullable Runnable> paused = new AtomicReference<>();
  private volatile boolean dividing;

  PipelineIntake(int operationsMax, CallReservation memory) {
    this.operationsMax = operationsMax;
    this.memory = memory;
  }

  void started(int operations) {
    inFlight.addAndGet(operations);
  }

  /** Notes memory that the next {@link #releaseMemory} frees, which saves a lock per operation. */
  void finished(long bytes) {
    finishedBytes.addAndGet(bytes);
  }

  void sent(int operations) {
    inFlight.addAndGet(-operations);
  }

  void releaseMemory() {
    if (!dividing && finishedBytes.get() > 0) {
      memory.release(finishedBytes.getAndSet(0));
    }
  }

  /** Sets whether a frame has unstarted {@link Subframes}, which retain the whole frame. */
  void setDividing(boolean dividing) {
    this.dividing = dividing;
  }

  boolean isDividing() {
    return dividing;
  }

  boolean isIdle() {
    return inFlight.get() == 0;
  }

  /** Sets the step that takes in more operations. At most one step waits at a time. */
  void pause(Runnable step) {
    paused.set(step);
  }

  /** Runs the waiting step, if there is one and the pipeline has room. */
  void resume() {
    Runnable step = inFlight.get() < operationsMax ? paused.getAndSet(null) : null;
    if (step != null) {
      step.run();
    }
  }
}
