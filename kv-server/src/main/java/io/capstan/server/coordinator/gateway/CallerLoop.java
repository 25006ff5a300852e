package io.capstan.server.coordinator.gateway;

import io.capstan.runtime.Flushes;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * The event loop on which a request arrived. Tasks that are queued together cost one wake-up and
 * run as one {@link Flushes} series, so that their messages share frames and socket writes.
 * Thread-safe.
 */
final class CallerLoop implements Executor {
  private static final ThreadLocal<Executor> OF_THREAD =
      ThreadLocal.withInitial(CallerLoop::create);

  private final InboundQueue queue;

  private CallerLoop(Executor loop) {
    this.queue = new InboundQueue(Flushes.afterEach(task -> submit(loop, task)));
  }

  /** Returns the calling thread's loop, or a direct executor if the thread is not an event loop. */
  static Executor current() {
    return OF_THREAD.get();
  }

  private static Executor create() {
    Executor loop = ThreadExecutorMap.currentExecutor();
    return loop == null ? Runnable::run : new CallerLoop(loop);
  }

  private static void submit(Executor loop, Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException closed) {
      task.run(); // A request must release its resources even after its port has closed.
    }
  }

  @Override
  public void execute(Runnable task) {
    queue.add(1, task);
  }
}
