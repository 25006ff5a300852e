package io.capstan.sim.environment;

import io.capstan.runtime.Blocking;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * The simulated threads of one process. Each task is an event, and a task that blocks runs other
 * events until it can continue. No task runs after the process is killed.
 */
public final class SimulatedProcess extends AbstractExecutorService
    implements ScheduledExecutorService, Blocking {
  private static final int SWITCH_NANOS_MAX = 20_000;

  private final Events events;
  private final RandomGenerator random;
  private final Consumer<Throwable> failures;
  private boolean alive = true;
  private long pausedUntilNanos;
  private Occasion occasion = Occasion.WORK;

  /** The cause of a task. */
  public enum Occasion {
    /** A request or internal work. */
    WORK,
    TIMER,
    /** Another node's response to a read. */
    READ,
    /** Periodic anti-entropy. */
    COMPARISON
  }

  /** An error that unwinds the blocked tasks of a killed process. */
  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;

    Killed() {
      super("the process was killed", null, false, false);
    }
  }

  private static final class Timer<V> extends CompletableFuture<V> implements ScheduledFuture<V> {
    @Override
    public long getDelay(TimeUnit unit) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int compareTo(Delayed other) {
      throw new UnsupportedOperationException();
    }
  }

  /** Creates an idle process. Tasks must not throw; {@code failures} receives any exception. */
  public SimulatedProcess(Events events, RandomGenerator random, Consumer<Throwable> failures) {
    this.events = events;
    this.random = random;
    this.failures = failures;
  }

  public boolean isAlive() {
    return alive;
  }

  public void kill() {
    alive = false;
  }

  /** Postpones all tasks, as a garbage collection or SIGSTOP does. */
  public void pause(Duration time) {
    pausedUntilNanos = events.nowNanos() + time.toNanos();
  }

  public boolean isPaused() {
    return events.nowNanos() < pausedUntilNanos;
  }

  public Occasion occasion() {
    return occasion;
  }

  /** Attributes the rest of the current task to a different cause. */
  public void setOccasion(Occasion from) {
    occasion = from;
  }

  /** Runs a task immediately, unless the process is dead or paused. */
  public void run(Runnable task) {
    run(Occasion.WORK, task);
  }

  public void run(Occasion from, Runnable task) {
    if (!alive) {
      return;
    }
    if (isPaused()) {
      events.after(pausedUntilNanos - events.nowNanos(), () -> run(from, task));
      return;
    }
    Occasion outer = occasion; // the cause of the enclosing blocked task
    occasion = from;
    try {
      task.run();
    } catch (Killed e) {
      // The process is dead, so there is nobody to notify.
    } catch (RuntimeException e) {
      failures.accept(e);
    } finally {
      occasion = outer;
    }
  }

  @Override
  public void execute(Runnable task) {
    events.after(random.nextInt(SWITCH_NANOS_MAX), () -> run(task));
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    Timer<Void> timer = new Timer<>();
    events.after(
        unit.toNanos(delay),
        () -> {
          if (!timer.isDone()) {
            run(Occasion.TIMER, task);
            timer.complete(null);
          }
        });
    return timer;
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    Timer<Void> timer = new Timer<>();
    repeat(timer, task, unit.toNanos(initialDelay), unit.toNanos(delay));
    return timer;
  }

  private void repeat(Timer<Void> timer, Runnable task, long firstNanos, long everyNanos) {
    events.after(
        firstNanos,
        () -> {
          if (alive && !timer.isDone()) {
            run(task);
            repeat(timer, task, everyNanos, everyNanos);
          }
        });
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long initialDelay, long period, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public <T> T await(CompletableFuture<T> future, Duration limit)
      throws ExecutionException, TimeoutException, InterruptedException {
    Occasion blocked = occasion;
    if (!events.await(future, limit.toNanos(), this::isAlive)) {
      throw new Killed();
    }
    occasion = blocked;
    if (!future.isDone()) {
      throw new TimeoutException();
    }
    return future.get();
  }

  /** Runs a task after the given time, like the completion of disk I/O. */
  public void after(Duration time, Runnable task) {
    events.after(time.toNanos(), () -> run(task));
  }

  @Override
  public void shutdown() {
    kill();
  }

  @Override
  public List<Runnable> shutdownNow() {
    kill();
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return !alive;
  }

  @Override
  public boolean isTerminated() {
    return !alive;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return !alive;
  }
}
