package io.capstan.sim.environment;

import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A discrete-event queue with simulated time. Not thread-safe. */
public final class Events {
  private final PriorityQueue<Event> queue = new PriorityQueue<>();
  private long nowNanos;
  private long number;
  private long done;
  private @Nullable Coroutines coroutines;

  private record Event(long atNanos, long number, Runnable task) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return atNanos == other.atNanos
          ? Long.compare(number, other.number)
          : Long.compare(atNanos, other.atNanos);
    }
  }

  public long nowNanos() {
    return nowNanos;
  }

  /** Returns the number of events executed so far. */
  public long done() {
    return done;
  }

  /** Schedules a task. Tasks with the same time run in the order in which they were scheduled. */
  public void after(long delayNanos, Runnable task) {
    long at = nowNanos + Math.max(0, delayNanos);
    queue.add(new Event(at < 0 ? Long.MAX_VALUE : at, number++, task));
  }

  /** Runs each blocked task on its own thread, until the result is closed. */
  public Coroutines useCoroutines() {
    coroutines = new Coroutines(this);
    return coroutines;
  }

  /** Runs the events up to a time, while a condition holds. */
  public void runWhile(BooleanSupplier condition, long untilNanos) {
    BooleanSupplier step = () -> condition.getAsBoolean() && runNext(untilNanos);
    if (coroutines != null) {
      coroutines.runWhile(step);
      return;
    }
    while (step.getAsBoolean()) {
      // Each iteration runs one event.
    }
  }

  /**
   * Blocks the current task until a future is done or the limit passes. Returns false if the task
   * must end.
   */
  boolean await(CompletableFuture<?> future, long limitNanos, BooleanSupplier alive) {
    if (coroutines == null) {
      runWhile(() -> !future.isDone() && alive.getAsBoolean(), nowNanos + limitNanos);
    } else if (!future.isDone() && !coroutines.await(future, limitNanos)) {
      return false;
    }
    return alive.getAsBoolean();
  }

  /** Runs the next event, or advances to the limit and returns false if none is due by then. */
  public boolean runNext(long untilNanos) {
    Event next = queue.peek();
    if (next == null || next.atNanos() > untilNanos) {
      nowNanos = Math.max(nowNanos, untilNanos);
      return false;
    }
    queue.remove();
    nowNanos = Math.max(nowNanos, next.atNanos());
    done++;
    next.task().run();
    return true;
  }
}
