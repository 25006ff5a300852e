package io.capstan.server.testing;

import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/** A clock whose timers run, in order, on the thread that advances it. Not thread-safe. */
public final class FakeTimers implements Ticker, Timers {
  private record Task(long dueNanos, long sequence, Runnable action) {}

  private final Queue<Task> tasks =
      new PriorityQueue<>(
          Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::sequence));
  private long nanos;
  private long scheduled;

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public Timer schedule(Duration delay, Runnable action) {
    Task task = new Task(nanos + Math.max(0, delay.toNanos()), scheduled++, action);
    tasks.add(task);
    return () -> tasks.remove(task);
  }

  public void advance(Duration by) {
    long end = nanos + by.toNanos();
    while (!tasks.isEmpty() && tasks.element().dueNanos() <= end) {
      Task task = tasks.remove();
      nanos = task.dueNanos();
      task.action().run();
    }
    nanos = end;
  }

  /** Returns the number of timers that have neither run nor been canceled. */
  public int pending() {
    return tasks.size();
  }
}
