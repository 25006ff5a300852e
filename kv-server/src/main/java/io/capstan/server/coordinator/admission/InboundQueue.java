package io.capstan.server.coordinator.admission;

import io.capstan.runtime.Flushes;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A queue that hands frames of operations to worker threads. Frames that queue up while waiting for
 * a worker are processed by one task, so that many small frames produce a few large batches
 * downstream. Thread-safe.
 */
public final class InboundQueue {
  private static final Logger LOG = LoggerFactory.getLogger(InboundQueue.class);

  /** The operation count at which a task leaves further frames to a new, parallel task. */
  static final int OPERATIONS_PER_TASK = 256;

  private final Executor workers;
  private final Queue<Frame> waiting = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean taskScheduled = new AtomicBoolean();

  private final Runnable schedule = this::scheduleTask;

  private record Frame(int operations, Runnable serve) {}

  public InboundQueue(Executor workers) {
    this.workers = workers;
  }

  public void add(int operations, Runnable serve) {
    waiting.add(new Frame(operations, serve));
    Flushes.soon(schedule);
  }

  private void scheduleTask() {
    if (taskScheduled.compareAndSet(false, true)) {
      workers.execute(this::serve);
    }
  }

  private void serve() {
    Queue<Frame> taken = new ArrayDeque<>();
    for (int operations = 0; operations < OPERATIONS_PER_TASK && !waiting.isEmpty(); ) {
      Frame frame = waiting.remove();
      taken.add(frame);
      operations += Math.max(1, frame.operations());
    }
    // Clear the flag before checking the queue: a frame that arrives in between either schedules
    // its own task or is seen here.
    taskScheduled.set(false);
    if (!waiting.isEmpty()) {
      scheduleTask();
    }
    // A served frame can refer to its response, which no budget counts once it is sent or refused.
    while (!taken.isEmpty()) {
      try {
        taken.remove().serve().run();
      } catch (RuntimeException e) {
        LOG.error("Failed to process a frame", e);
      }
    }
  }
}
