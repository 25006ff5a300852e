package io.capstan.client;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ReadChanges;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One subscriber's watch of one shard: a series of reads, each from where the last one has ended.
 * No node keeps anything for it, so that any replica can answer the next one.
 *
 * <p>Thread safety: safe for use by several threads. One step runs at a time.
 */
final class Watch implements Flow.Subscription {
  private static final int WAIT_MILLIS = 1_000;
  private static final long PAUSE_MILLIS = 200;

  private final Function<ReadChanges, CompletionStage<ChangesResult>> read;
  private final Flow.Subscriber<? super ChangesResult> subscriber;
  private final Executor signals;

  /** Confined to the step that runs. */
  private ReadChanges next;

  // Guarded by this.
  private long demand;
  private boolean running = true;
  private boolean ended;
  private boolean misused;

  Watch(
      Function<ReadChanges, CompletionStage<ChangesResult>> read,
      ReadChanges first,
      Flow.Subscriber<? super ChangesResult> subscriber,
      Executor signals) {
    this.read = read;
    this.next = first.toBuilder().setWaitMillis(WAIT_MILLIS).build();
    this.subscriber = subscriber;
    this.signals = signals;
  }

  void start() {
    subscriber.onSubscribe(this);
    goOn();
  }

  @Override
  public void request(long pages) {
    synchronized (this) {
      misused |= pages <= 0;
      demand = pages <= 0 || demand + pages < 0 ? Long.MAX_VALUE : demand + pages;
      if (running) {
        return;
      }
      running = true;
    }
    goOn();
  }

  @Override
  public synchronized void cancel() {
    ended = true;
  }

  private void goOn() {
    boolean fails;
    synchronized (this) {
      running = !ended && demand > 0;
      if (!running) {
        return;
      }
      fails = misused;
    }
    if (fails) {
      end(new IllegalArgumentException("a subscriber asks for at least one page"));
    } else {
      var unused = read.apply(next).whenCompleteAsync(this::answered, signals);
    }
  }

  private void answered(ChangesResult page, @Nullable Throwable thrown) {
    if (thrown != null) {
      failed(CapstanException.from(thrown));
      return;
    }
    synchronized (this) {
      if (ended) {
        return;
      }
      demand--;
    }
    next = next.toBuilder().setFrom(page.getNext()).build();
    subscriber.onNext(page);
    goOn();
  }

  private void failed(CapstanException failure) {
    if (failure.failure().retryable() || failure.failure() == Failure.DEADLINE_EXCEEDED) {
      CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS, signals)
          .execute(this::goOn);
    } else {
      end(failure);
    }
  }

  private void end(Throwable failure) {
    synchronized (this) {
      if (ended) {
        return;
      }
      ended = true;
    }
    subscriber.onError(failure);
  }
}
