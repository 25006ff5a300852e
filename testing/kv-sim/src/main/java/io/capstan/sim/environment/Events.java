package io.capstan.sim.environment;

import java.util.PriorityQueue;

/** A discrete-event queue with simulated time. Not thread-safe; each run uses a single thread. */
public final class Events {
  private final PriorityQueue<Event> queue = new PriorityQueue<>();
  private long nowNanos;
  private long number;
  private long done;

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
