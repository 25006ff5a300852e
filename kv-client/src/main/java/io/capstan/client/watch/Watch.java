package io.capstan.client.watch;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One subscription to a watch. It polls each shard or node, starting each read where the previous
 * one ended. A source is read again only after its page was delivered and the subscriber requests
 * more, so a slow subscriber buffers at most one page per source.
 *
 * <p>Thread-safe. Steps run one at a time.
 */
public final class Watch<T> implements Flow.Subscription {
  /** The long-poll timeout of a read. */
  public static final int WAIT_MILLIS = 1_000;

  private static final Duration PAUSE = Duration.ofMillis(200);

  private final Flow.Subscriber<? super T> subscriber;
  private final Executor signals;
  private final Timers timers;

  // Guarded by this.
  private final Queue<Source<T>> unread = new ArrayDeque<>();
  private final Queue<Arrival<T>> arrived = new ArrayDeque<>();
  private final List<CompletableFuture<?>> reading = new ArrayList<>();
  private long demand;
  private boolean running = true;
  private boolean ended;
  private @Nullable Throwable failure;

  /** The next read from one shard or node. Its stage is canceled when the watch ends. */
  public interface Source<T> {
    CompletionStage<Arrival<T>> read();

    /** Returns whether the read is retried after a transient failure. */
    default boolean persists() {
      return true;
    }

    /** Returns true if other sources have taken over, so that a failure is ignored. Thread-safe. */
    default boolean isReplaced() {
      return false;
    }
  }

  /** The result of a read, not yet turned into a page. */
  public interface Arrival<T> {
    /**
     * Builds the page just before delivery. An exception fails the watch.
     *
     * @param next receives the sources to read after this page
     * @return null if there is nothing to deliver
     */
    @Nullable T page(Consumer<Source<T>> next);
  }

  private Watch(Flow.Subscriber<? super T> subscriber, Executor signals, Timers timers) {
    this.subscriber = subscriber;
    this.signals = signals;
    this.timers = timers;
  }

  /** Returns a publisher that gives each subscriber its own watch, run on {@code signals}. */
  public static <T> Flow.Publisher<T> publisher(
      Supplier<Source<T>> first, Executor signals, Timers timers) {
    return subscriber -> {
      Watch<T> watch = new Watch<>(subscriber, signals, timers);
      watch.add(first.get());
      subscriber.onSubscribe(watch);
      watch.runOnSignals();
    };
  }

  @Override
  public void request(long pages) {
    synchronized (this) {
      if (pages <= 0) {
        fail(new IllegalArgumentException("a subscriber must request at least one page"));
      } else {
        demand = demand + pages < 0 ? Long.MAX_VALUE : demand + pages;
      }
    }
    resume();
  }

  @Override
  public void cancel() {
    List<CompletableFuture<?>> abandoned;
    synchronized (this) {
      ended = true;
      arrived.clear();
      abandoned = List.copyOf(reading);
    }
    abandoned.forEach(read -> read.cancel(false));
  }

  private synchronized void add(Source<T> source) {
    unread.add(source);
  }

  private synchronized void fail(Throwable cause) {
    failure = failure == null ? cause : failure;
  }

  private void resume() {
    synchronized (this) {
      if (running || ended) {
        return;
      }
      running = true;
    }
    runOnSignals();
  }

  private void runOnSignals() {
    try {
      signals.execute(this::run);
    } catch (RejectedExecutionException shutDown) {
      fail(shutDown);
      run();
    }
  }

  private void run() {
    for (Runnable step = nextStep(); step != null; step = nextStep()) {
      step.run();
    }
  }

  /** Returns the next step, or null if there is nothing to do until {@link #resume} is called. */
  private synchronized @Nullable Runnable nextStep() {
    Throwable cause = failure;
    if (!ended && cause != null) {
      return () -> {
        cancel();
        subscriber.onError(cause);
      };
    }
    if (!ended && demand > 0 && !arrived.isEmpty()) {
      Arrival<T> arrival = arrived.remove();
      return () -> guarded(() -> deliver(arrival));
    }
    if (!ended && demand > 0 && !unread.isEmpty()) {
      Source<T> source = unread.remove();
      return () -> guarded(() -> read(source));
    }
    running = false;
    return null;
  }

  private void deliver(Arrival<T> arrival) {
    T page = arrival.page(this::add);
    if (page != null) {
      synchronized (this) {
        demand--;
      }
      subscriber.onNext(page);
    }
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void read(Source<T> source) {
    CompletableFuture<Arrival<T>> read = source.read().toCompletableFuture();
    if (!track(read)) {
      read.cancel(false);
    }
    Futures.onCompletion(
        read,
        (arrival, thrown) -> {
          if (finish(read, arrival) && thrown != null && !source.isReplaced()) {
            failed(source, CapstanException.from(thrown));
          }
          resume();
        });
  }

  /** Registers a read for cancellation, or returns false if the watch has ended. */
  private synchronized boolean track(CompletableFuture<?> read) {
    return !ended && reading.add(read);
  }

  /** Queues the result of a read, if any, or returns false if the watch has ended. */
  @SuppressWarnings("CollectionUndefinedEquality") // identity is intended
  private synchronized boolean finish(CompletableFuture<?> read, @Nullable Arrival<T> arrival) {
    reading.remove(read);
    if (!ended && arrival != null) {
      arrived.add(arrival);
    }
    return !ended;
  }

  private void failed(Source<T> source, CapstanException cause) {
    if (!source.persists() || !cause.failure().mayPass()) {
      fail(cause);
      return;
    }
    timers.schedule(
        PAUSE,
        () -> {
          add(source);
          resume();
        });
  }
}
