package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * A clock whose timers run on the thread that advances it. An in-process fake cluster responds on
 * the sender's thread, so a test that uses both does not depend on thread scheduling.
 */
final class ManualTime implements Ticker, Timers {
  /** The interval at which a client looks for expired timeouts and late responses. */
  private static final Duration SWEEP = Duration.ofMillis(10);

  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final AtomicLong nanos = new AtomicLong(1_000_000_000L);
  private final List<Task> tasks = new CopyOnWriteArrayList<>();

  private record Task(long dueNanos, Runnable action) {}

  @Override
  public long nanos() {
    return nanos.get();
  }

  @Override
  public Timer schedule(Duration delay, Runnable action) {
    Task task = new Task(nanos() + delay.toNanos(), action);
    tasks.add(task);
    return () -> tasks.remove(task);
  }

  /** Builds a client on this clock, and returns when it has a cluster view. */
  CapstanClient open(CapstanClient.Builder builder) {
    CapstanClient client = builder.ticker(this).timers(this).build();
    awaitUnary(client.cluster());
    return client;
  }

  /** Waits for unary calls, which gRPC may time out in real time. Their retries need the clock. */
  void awaitUnary(CompletionStage<?> stage) {
    CompletableFuture<?> result = stage.toCompletableFuture();
    assertTrue(
        Poll.system()
            .until(
                LIMIT,
                () -> {
                  advance(SWEEP);
                  return result.isDone();
                }));
    result.join();
  }

  /** Moves the clock in one jump, and then runs the timers that are due. */
  void advance(Duration by) {
    runTimersDueAt(nanos.addAndGet(by.toNanos()));
  }

  /** Runs the next sweep while the clock stands still. */
  void sweep() {
    runTimersDueAt(nanos() + SWEEP.toNanos());
  }

  private void runTimersDueAt(long now) {
    for (Task task : tasks.stream().sorted(Comparator.comparingLong(Task::dueNanos)).toList()) {
      if (task.dueNanos() <= now && tasks.remove(task)) {
        task.action().run();
      }
    }
  }

  /** Lets time pass one sweep at a time. */
  void runFor(Duration duration) {
    long end = nanos() + duration.toNanos();
    runUntil(() -> nanos() >= end);
  }

  /** Lets time pass one sweep at a time until the condition holds, for at most a minute. */
  void runUntil(BooleanSupplier condition) {
    long end = nanos() + LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertTrue(nanos() < end, "the condition still does not hold");
      advance(SWEEP);
    }
  }
}
