package io.capstan.internal.sdk.consumer;

import io.capstan.client.consumer.DeadLetter;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.consumer.Assignment;
import io.capstan.consumer.FailedChange;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.consumer.ConsumerHeartbeat.Observation;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The thread of one instance of a named consumer. It both runs the handler and releases slices, so
 * a live instance hands a key over only between two calls, and after storing its bookmark.
 */
public final class ConsumerInstance {
  private static final long BACKOFF_MIN_NANOS = Duration.ofMillis(100).toNanos();
  private static final long BACKOFF_MAX_NANOS = Duration.ofSeconds(30).toNanos();

  private final String id = HexFormat.of().toHexDigits(Randoms.system().nextLong());
  private final Ticker ticker = Ticker.system();
  private final Semaphore wakeUps = new Semaphore(0);
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final ConsumerSettings settings;
  private final Callbacks callbacks;
  private final TypedFailures typed;
  private final ConsumerDelivery delivery;
  private final ConsumerLag lag;
  private final ConsumerProgress progress;
  private final ConsumerHeartbeat heartbeat;
  private final Runnable unregister;
  private final Thread thread;
  private volatile boolean closing;
  private volatile @Nullable Throwable failure;

  // Confined to the thread.
  private Observation applied;
  private @Nullable Throwable fatal;
  private long backoffNanos;
  private long retryNanos = ticker.nanos();

  /**
   * Creates an instance, and sends its first heartbeat.
   *
   * @param register receives the source of the lag, and returns the task to run when the instance
   *     ends
   */
  public ConsumerInstance(
      ConsumerSettings settings,
      ConsumerDelivery delivery,
      Callbacks callbacks,
      TypedFailures typed,
      InstantSource clock,
      Function<Supplier<Duration>, Runnable> register) {
    this.settings = settings;
    this.callbacks = callbacks;
    this.typed = typed;
    this.delivery = delivery;
    this.lag = new ConsumerLag(clock);
    this.progress = new ConsumerProgress(settings, id, lag, wakeUps::release);
    this.heartbeat =
        new ConsumerHeartbeat(
            settings, id, wakeUps::release, thrown -> report("will retry its heartbeat", thrown));
    this.applied = heartbeat.latest();
    this.unregister = register.apply(lag::get);
    this.thread = Threads.daemon("capstan-consumer-" + settings.id().name(), this::run);
  }

  public void start() {
    heartbeat.start();
    thread.start();
  }

  public Duration lag() {
    return lag.get();
  }

  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure)
        .or(() -> Optional.ofNullable(heartbeat.failure()))
        .map(this::translate);
  }

  public CompletionStage<Void> ended() {
    return ended.copy();
  }

  private void run() {
    while (!closing && fatal == null) {
      try {
        wakeUps.drainPermits();
        if (!closing && !step()) {
          long backoff = retryNanos - ticker.nanos();
          var unused =
              wakeUps.tryAcquire(backoff > 0 ? backoff : idleNanos(), TimeUnit.NANOSECONDS);
        }
      } catch (ChangeFailed e) {
        if (!endsInstance(e.thrown())) {
          backOff(e.thrown());
          recordFailure(e);
        }
      } catch (Throwable e) {
        if (!endsInstance(e)) {
          backOff(e);
        }
      }
    }
    finish();
  }

  /** Treats a lost lock as fatal, since retries would keep the slices from its next holder. */
  private boolean endsInstance(Throwable thrown) {
    if (typed.isLockLost(thrown)) {
      fatal = thrown;
    }
    return fatal != null;
  }

  /** Returns the longest wait, which is short if a backoff may have ended since the last step. */
  private long idleNanos() {
    return failure == null ? Long.MAX_VALUE : BACKOFF_MIN_NANOS;
  }

  /** Does one piece of work, or returns false if there is none. */
  private boolean step() {
    boolean due = ticker.nanos() - retryNanos >= 0;
    if (callbacks.isClosed()) {
      fatal = CapstanException.of(Failure.CLIENT_CLOSED, "the client was closed");
    } else if (hasNewObservation()) {
      applied = heartbeat.latest();
      rebalance();
    } else if (!due || !applied.isCurrent()) {
      return false;
    } else if (!progress.isValid()) {
      rebalance();
    } else {
      return consume();
    }
    return true;
  }

  private boolean hasNewObservation() {
    return heartbeat.latest().expiryNanos() != applied.expiryNanos();
  }

  private void rebalance() {
    boolean settled =
        applied
            .state()
            .filter(state -> state.isBalanced(id) && state.assignment(id).equals(progress.stored()))
            .isPresent();
    progress.save(); // includes the progress past other keys' changes, which will be trimmed
    applied.state().ifPresent(settings.store()::deleteHandledBacklog);
    if (settled && progress.isValid()) {
      return;
    }
    Optional<Assignment> current =
        applied.state().flatMap(state -> settings.store().rebalance(state, id, settings.keys()));
    if (current.isEmpty()) {
      fatal = ConsumerSettings.absent();
    } else if (!current.get().definition().getKeys().equals(settings.keys())) {
      fatal = ConsumerSettings.otherKeys();
    } else if (progress.assign(current.get())) {
      backoffNanos = 0; // the failing change may have been skipped
      retryNanos = ticker.nanos();
    }
  }

  private boolean consume() {
    int pending = progress.pending();
    if (pending == 0) {
      recovered();
      return progress.nextPage(delivery.keys(), delivery.mayRepeat());
    }
    if (progress.needsAnchor()) {
      progress.save();
    } else {
      delivery.deliver(progress, () -> !closing && !hasNewObservation() && applied.isCurrent());
    }
    if (progress.pending() < pending) {
      recovered();
    }
    return true;
  }

  private void recovered() {
    if (progress.isFollowing()) {
      clearFailure();
    }
  }

  private void clearFailure() {
    failure = null;
    backoffNanos = 0;
    heartbeat.publish(null);
  }

  /** Stores the failure of a change, and sets the change aside after its last attempt. */
  private void recordFailure(ChangeFailed thrown) {
    if (closing) { // the handler may have been interrupted
      return;
    }
    try {
      boolean counts = thrown.countsAgainstTheChange(typed);
      Optional<FailedChange> failed = progress.recordFailure(thrown, counts);
      heartbeat.publish(null);
      if (failed.isPresent() && counts) {
        settings
            .deadLetters()
            .filter(letters -> failed.get().attempts() >= letters.attempts())
            .flatMap(letters -> progress.setAside(letters.keyspace(), failed.get()))
            .ifPresent(this::continueAfter);
      }
    } catch (Throwable e) {
      heartbeat.publish(ChangeFailed.describe(translate(e)));
      report("could not record or set aside a failed change", e);
    }
  }

  private void continueAfter(DeadLetter letter) {
    clearFailure();
    retryNanos = ticker.nanos();
    callbacks.log(
        System.Logger.Level.WARNING,
        "%s set a failed change aside as %s in keyspace '%s'"
            .formatted(settings.id(), letter.key(), letter.keyspace()),
        null);
  }

  private void backOff(Throwable thrown) {
    var unused = Thread.interrupted(); // a handler may have left the flag set
    progress.invalidate();
    failure = thrown;
    if (progress.pending() == 0) {
      heartbeat.publish(ChangeFailed.describe(translate(thrown)));
    }
    backoffNanos = Math.min(BACKOFF_MAX_NANOS, Math.max(BACKOFF_MIN_NANOS, backoffNanos * 2));
    retryNanos = ticker.nanos() + backoffNanos;
    report(
        "failed, and will retry in %d ms%s"
            .formatted(
                TimeUnit.NANOSECONDS.toMillis(backoffNanos),
                progress.pendingKey().map(key -> " from key " + key).orElse("")),
        thrown);
  }

  private void report(String action, Throwable thrown) {
    // The stored rows reveal the outcome of a write.
    UnknownWrite.of(thrown).ifPresent(UnknownWrite::forget);
    typed.forgetWrite(thrown);
    if (RawFailures.isFor(Failure.CLIENT_CLOSED, thrown) || callbacks.isClosed()) {
      return;
    }
    Throwable cause = translate(thrown);
    callbacks.log(
        typed.isUnavailable(cause) ? System.Logger.Level.WARNING : System.Logger.Level.ERROR,
        settings.id() + " " + action,
        cause);
    callbacks.execute(() -> settings.listener().accept(cause));
  }

  private Throwable translate(Throwable thrown) {
    return typed.translate(thrown, settings.id().toString());
  }

  private void finish() {
    try {
      leave();
      unregister.run();
    } finally {
      failure = fatal;
      if (fatal == null) {
        ended.complete(null);
      } else {
        report("has stopped", fatal);
        ended.completeExceptionally(translate(fatal));
      }
    }
  }

  private void leave() {
    var unused = Thread.interrupted();
    heartbeat.stop();
    try {
      progress.save();
      heartbeat.awaitStopped();
      settings.store().leave(settings.id(), id);
    } catch (InterruptedException | RuntimeException e) {
      report("could not hand over its keys, which move after the instance timeout", e);
    }
    progress.assign(Assignment.NONE);
  }

  public void close() {
    closing = true;
    wakeUps.release();
    if (Thread.currentThread().equals(thread) || !Threads.mayBlock()) {
      return;
    }
    try {
      thread.join(settings.timeout().toMillis());
      heartbeat.stop();
      thread.interrupt();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
