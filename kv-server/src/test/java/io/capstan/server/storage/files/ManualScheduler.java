package io.capstan.server.storage.files;

import io.capstan.runtime.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A scheduler that runs its tasks only in {@link #tick}, on the calling thread. */
public final class ManualScheduler extends ScheduledThreadPoolExecutor {
  private record Task(Runnable task, ScheduledFuture<?> handle) {}

  private final List<Task> tasks = new ArrayList<>();
  private final List<Task> once = new ArrayList<>();

  public ManualScheduler() {
    // Without a core thread, the pool would poll every 10 ms for the rest of the test run.
    super(1, Threads.daemon("manual-scheduler"));
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    return add(tasks, task);
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return add(once, task);
  }

  private ScheduledFuture<?> add(List<Task> to, Runnable task) {
    ScheduledFuture<?> handle = super.schedule(() -> {}, Long.MAX_VALUE, TimeUnit.DAYS);
    to.add(new Task(task, handle));
    return handle;
  }

  /** Returns the number of pending one-shot tasks. */
  public int waiting() {
    return once.size();
  }

  /** Lets one interval pass: every task that is not cancelled runs once. */
  public void tick() {
    List<Task> due = new ArrayList<>(tasks);
    due.addAll(once);
    once.clear();
    due.stream().filter(each -> !each.handle.isCancelled()).forEach(each -> each.task.run());
  }
}
