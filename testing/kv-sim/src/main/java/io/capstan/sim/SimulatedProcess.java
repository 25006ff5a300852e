package io.capstan.sim;

import io.capstan.server.replication.quorum.Patience;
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
 * The threads of one process, as many as it wants: each task is an event. A task that waits lets
 * other events happen until it may go on. Once the process is killed nothing of it happens any
 * more.
 */
final class SimulatedProcess extends AbstractExecutorService
    implements ScheduledExecutorService, Patience.Waiting {
  private static final int SWITCH_NANOS_MAX = 20_000;

  private final Events events;
  private final RandomGenerator random;
  private final Consumer<Throwable> failures;
  private boolean alive = true;
  private Occasion occasion = Occasion.WORK;

  /** What a task follows from. */
  enum Occasion {
    /** A request, or work that the process gave itself. */
    WORK,
    /** That some time has passed. */
    TIMER,
    /** What another node has read. */
    READ,
    /** That replicas are due for their routine comparison. */
    COMPARISON
  }

  /** Unwinds what a killed process was about to do. */
  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;

    Killed() {
      super("the process was killed", null, false, false);
    }
  }

  /** A task for later. */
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

  /**
   * A process that has nothing to do yet.
   *
   * @param failures is told what a task has thrown: no task may
   */
  SimulatedProcess(Events events, RandomGenerator random, Consumer<Throwable> failures) {
    this.events = events;
    this.random = random;
    this.failures = failures;
  }

  boolean isAlive() {
    return alive;
  }

  void kill() {
    alive = false;
  }

  /** What the present task follows from. */
  Occasion occasion() {
    return occasion;
  }

  /** The rest of the present task follows from something else. */
  void goOnFor(Occasion from) {
    occasion = from;
  }

  /** Runs a task now, if the process is alive. */
  void run(Runnable task) {
    run(Occasion.WORK, task);
  }

  /** The same for a task that follows from something. */
  void run(Occasion from, Runnable task) {
    if (!alive) {
      return;
    }
    Occasion outer = occasion; // of a task that waits
    occasion = from;
    try {
      task.run();
    } catch (Killed e) {
      // Nobody is left to hear of it.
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
    long end = events.nowNanos() + limit.toNanos();
    while (!future.isDone() && alive) {
      if (!events.runNext(end)) {
        throw new TimeoutException();
      }
    }
    if (!alive) {
      throw new Killed();
    }
    return future.get();
  }

  /** Lets other events happen for so long, as a thread does that waits for a disk. */
  void sleep(Duration time) {
    long end = events.nowNanos() + time.toNanos();
    while (alive && events.runNext(end)) {
      // One event after the other.
    }
    if (!alive) {
      throw new Killed();
    }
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
