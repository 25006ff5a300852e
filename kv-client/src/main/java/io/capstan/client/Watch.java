package io.capstan.client;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Threads;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One subscriber's watch: for each shard or node a series of reads, each from where the last one
 * has ended. A source is read again only when its page was delivered and the subscriber wants
 * another, so a slow subscriber costs one page a source.
 *
 * <p>Thread safety: safe for use by several threads. One step runs at a time.
 */
final class Watch<T> implements Flow.Subscription {
  /** How long a read waits for a change. */
  static final int WAIT_MILLIS = 1_000;

  private static final long PAUSE_MILLIS = 200;

  /** Not a client's own timer: a watch must go on to learn that its client was closed. */
  private static final ScheduledExecutorService PAUSES = Threads.scheduler("capstan-watch-time");

  private final Flow.Subscriber<? super T> subscriber;
  private final Executor signals;

  // Guarded by this.
  private final Queue<Source<T>> unread = new ArrayDeque<>();
  private final Queue<Arrival<T>> arrived = new ArrayDeque<>();
  private long demand;
  private boolean running = true;
  private boolean ended;
  private @Nullable Throwable failure;

  /** Where the next page of one shard or node comes from. */
  interface Source<T> {
    CompletionStage<Arrival<T>> read();

    /** Whether it is read again after a failure that may pass. */
    default boolean persists() {
      return true;
    }
  }

  /** What a read has brought. */
  interface Arrival<T> {
    /**
     * Makes the page, right before it is delivered; to throw ends the watch.
     *
     * @param next takes the sources that are to be read after it
     */
    T page(Consumer<Source<T>> next);
  }

  private Watch(Flow.Subscriber<? super T> subscriber, Executor signals) {
    this.subscriber = subscriber;
    this.signals = signals;
  }

  /**
   * Gives each subscriber a watch of its own.
   *
   * @param signals calls the subscribers
   */
  static <T> Flow.Publisher<T> publisher(Supplier<Source<T>> first, Executor signals) {
    return subscriber -> {
      Watch<T> watch = new Watch<>(subscriber, signals);
      watch.add(first.get());
      subscriber.onSubscribe(watch);
      watch.runOnSignals();
    };
  }

  @Override
  public void request(long pages) {
    synchronized (this) {
      if (pages <= 0) {
        fail(new IllegalArgumentException("a subscriber asks for at least one page"));
      } else {
        demand = demand + pages < 0 ? Long.MAX_VALUE : demand + pages;
      }
    }
    goOn();
  }

  @Override
  public synchronized void cancel() {
    ended = true;
    arrived.clear();
  }

  private synchronized void add(Source<T> source) {
    unread.add(source);
  }

  private synchronized void fail(Throwable cause) {
    failure = failure == null ? cause : failure;
  }

  private void goOn() {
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

  /** Null: there is nothing to do until {@link #goOn}. */
  private synchronized @Nullable Runnable nextStep() {
    Throwable cause = failure;
    if (!ended && cause != null) {
      cancel();
      return () -> subscriber.onError(cause);
    }
    if (!ended && demand > 0 && !arrived.isEmpty()) {
      demand--;
      Arrival<T> arrival = arrived.remove();
      return () -> guarded(() -> subscriber.onNext(arrival.page(this::add)));
    }
    if (!ended && demand > 0 && !unread.isEmpty()) {
      Source<T> source = unread.remove();
      return () -> guarded(() -> read(source));
    }
    running = false;
    return null;
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void read(Source<T> source) {
    var unused =
        source
            .read()
            .whenComplete(
                (arrival, thrown) -> {
                  if (thrown == null) {
                    take(arrival);
                  } else {
                    failed(source, CapstanException.from(thrown));
                  }
                  goOn();
                });
  }

  private synchronized void take(Arrival<T> arrival) {
    arrived.add(arrival);
  }

  private void failed(Source<T> source, CapstanException cause) {
    if (!source.persists() || !cause.failure().mayPass()) {
      fail(cause);
      return;
    }
    var unused =
        pause(PAUSE_MILLIS)
            .thenRun(
                () -> {
                  add(source);
                  goOn();
                });
  }

  /** Ends on a thread that refuses blocking calls, as those of a client do. */
  static CompletableFuture<Boolean> pause(long millis) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    var unused = PAUSES.schedule(() -> over.complete(true), millis, TimeUnit.MILLISECONDS);
    return over;
  }
}
