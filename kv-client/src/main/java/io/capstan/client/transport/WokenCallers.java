package io.capstan.client.transport;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The blocked callers that one network thread has woken, and that do not run yet.
 *
 * <p>They are likely to send again, so the thread's next frames wait for them. With idle cores that
 * takes microseconds. With busy ones, it replaces many small frames with one. Callers that are
 * woken later never prolong a wait.
 *
 * <p>Confined to its thread, except for the tasks that {@link #expect} returns.
 */
public final class WokenCallers {
  private static final Duration WAIT_MAX = Duration.ofMillis(1);
  private static final ThreadLocal<WokenCallers> OF_THREAD =
      ThreadLocal.withInitial(WokenCallers::new);

  private Group group = new Group();

  /** The callers that were woken between two writes. */
  private static final class Group {
    /** The callers that do not run yet, plus one until the group is closed. */
    final AtomicInteger pending = new AtomicInteger(1);

    final CompletableFuture<Boolean> released = new CompletableFuture<>();
    boolean closed;

    void arrive() {
      if (pending.decrementAndGet() == 0) {
        released.complete(true);
      }
    }
  }

  WokenCallers() {}

  public static WokenCallers ofThisThread() {
    return OF_THREAD.get();
  }

  /** Counts a caller as woken until it starts the returned task, which runs {@code task}. */
  public Runnable expect(Runnable task) {
    if (group.closed) {
      group = new Group();
    }
    Group joined = group;
    joined.pending.incrementAndGet();
    return () -> {
      joined.arrive();
      task.run();
    };
  }

  /** Returns true if some callers do not run yet. {@code resume} then runs later, on any thread. */
  boolean defer(Runnable resume, Timers timers) {
    Group awaited = group;
    if (!awaited.closed) {
      awaited.closed = true;
      awaited.arrive();
      Futures.reportFailure(timers.completeAfter(WAIT_MAX, awaited.released, false));
    }
    if (awaited.released.isDone()) {
      return false;
    }
    Futures.onCompletion(awaited.released, (inTime, failure) -> resume.run());
    return true;
  }
}
