package io.capstan.server.observability.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.capstan.runtime.Threads;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * An appender that stops waiting for a stalled disk, so that the node can still step aside.
 *
 * <p>Normally the caller waits for its event to be written, so a crash loses nothing, unlike with
 * Logback's AsyncAppender. During a stall, events are queued up to a limit and then dropped.
 * Thread-safe.
 */
final class StallTolerantAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final int QUEUE_MAX = 1024;
  private static final long WAIT_MILLIS = 500;
  private static final long IDLE_THREAD_SECONDS = 30;

  private final Appender<ILoggingEvent> target;
  private final Predicate<ILoggingEvent> awaited;
  private final ExecutorService writer =
      new ThreadPoolExecutor(
          0,
          1,
          IDLE_THREAD_SECONDS,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(QUEUE_MAX),
          Threads.daemon("capstan-log"));

  /** The last write that outlasted the wait. No caller waits until it has finished. */
  private volatile Future<?> overdue = CompletableFuture.completedFuture(null);

  /**
   * Creates an appender for which event loops wait only with an error, which may precede an exit.
   */
  StallTolerantAppender(Appender<ILoggingEvent> target) {
    this(target, event -> Threads.mayBlock() || event.getLevel().isGreaterOrEqual(Level.ERROR));
  }

  /** Creates an appender whose callers wait only for the {@code awaited} events. */
  StallTolerantAppender(Appender<ILoggingEvent> target, Predicate<ILoggingEvent> awaited) {
    this.awaited = awaited;
    this.target = target;
    setContext(target.getContext());
    setName(target.getName());
    start();
  }

  @Override
  protected void append(ILoggingEvent event) {
    event.prepareForDeferredProcessing();
    try {
      Future<?> write = writer.submit(() -> target.doAppend(event));
      if (overdue.isDone() && awaited.test(event)) {
        await(write);
      }
    } catch (RejectedExecutionException full) {
      // There is nowhere to report the loss.
    }
  }

  private void await(Future<?> write) {
    try {
      write.get(WAIT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      overdue = write;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns a future that completes when the events queued so far have been written. */
  CompletableFuture<?> drained() {
    return CompletableFuture.runAsync(() -> {}, writer);
  }

  @Override
  public void stop() {
    super.stop();
    writer.shutdown();
    target.stop();
  }
}
