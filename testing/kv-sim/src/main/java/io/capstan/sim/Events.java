package io.capstan.sim;

import java.util.PriorityQueue;

/**
 * Simulated time, and what happens in it: one event after the other.
 *
 * <p>Thread safety: none; a run has one thread.
 */
final class Events {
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

  long nowNanos() {
    return nowNanos;
  }

  /** How many events there were. */
  long done() {
    return done;
  }

  /** Has something happen; of two things at the same time, the one that was asked for first. */
  void after(long delayNanos, Runnable task) {
    long at = nowNanos + Math.max(0, delayNanos);
    queue.add(new Event(at < 0 ? Long.MAX_VALUE : at, number++, task));
  }

  /**
   * Lets the next thing happen.
   *
   * @param untilNanos nothing later; the time is this then
   * @return whether there was one
   */
  boolean runNext(long untilNanos) {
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
