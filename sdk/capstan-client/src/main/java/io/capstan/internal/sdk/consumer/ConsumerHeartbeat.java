package io.capstan.internal.sdk.consumer;

import io.capstan.consumer.ConsumerState;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The thread that keeps an instance alive however slow its handler is, and observes its peers.
 * Thread-safe.
 */
final class ConsumerHeartbeat {
  private static final int BEATS_PER_TIMEOUT = 4;
  private static final long INTERVAL_MIN_NANOS = Duration.ofMillis(100).toNanos();
  private static final long INTERVAL_MAX_NANOS = Duration.ofSeconds(5).toNanos();

  /**
   * The state that was read after a heartbeat.
   *
   * @param state empty if the consumer was deleted
   * @param expiryNanos the time until which, with correct clocks, the instance cannot be evicted
   */
  record Observation(Optional<ConsumerState> state, long expiryNanos) {
    boolean isCurrent() {
      return Ticker.system().nanos() - expiryNanos < 0;
    }
  }

  private final ConsumerSettings settings;
  private final String instance;
  private final Runnable wake;
  private final Consumer<Throwable> report;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final Thread thread = Threads.daemon("capstan-consumer-heartbeat", this::run);
  private volatile Observation latest;
  private volatile @Nullable Throwable failure;
  private volatile @Nullable String error;

  /** Sends the first heartbeat, or throws. */
  ConsumerHeartbeat(
      ConsumerSettings settings, String instance, Runnable wake, Consumer<Throwable> report) {
    this.settings = settings;
    this.instance = instance;
    this.wake = wake;
    this.report = report;
    this.latest = beat();
  }

  void start() {
    thread.start();
  }

  Observation latest() {
    return latest;
  }

  @Nullable Throwable failure() {
    return failure;
  }

  /** Sets or clears the instance's failure that the next heartbeats store for operators. */
  void publish(@Nullable String text) {
    error = text;
  }

  private Observation beat() {
    long sent = Ticker.system().nanos();
    settings.store().heartbeat(settings.id(), instance, settings.timeout());
    Optional<ConsumerState> state = settings.store().read(settings.id());
    state.ifPresent(seen -> settings.failures().refresh(seen, instance, error, settings.timeout()));
    return new Observation(state, sent + settings.timeout().toNanos());
  }

  /** Sends heartbeats more often at the start of a handover or an outage. */
  private void run() {
    long steady = Math.min(settings.timeout().toNanos() / BEATS_PER_TIMEOUT, INTERVAL_MAX_NANOS);
    long hurried = INTERVAL_MIN_NANOS;
    try {
      while (!stopping.await(isSteady() ? steady : hurried, TimeUnit.NANOSECONDS)) {
        hurried = isSteady() ? INTERVAL_MIN_NANOS : Math.min(steady, hurried * 3 / 2);
        tryBeat();
        wake.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isSteady() {
    return failure == null
        && latest.state().filter(state -> state.isBalanced(instance)).isPresent();
  }

  private void tryBeat() {
    try {
      latest = beat();
      failure = null;
    } catch (Throwable e) {
      failure = e;
      report.accept(e);
    }
  }

  void stop() {
    stopping.countDown();
  }

  /** Blocks until the last heartbeat after {@link #stop} has completed. */
  void awaitStopped() throws InterruptedException {
    thread.join();
  }
}
