package io.capstan.jepsen.cluster;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The client threads of a load, which run until they are stopped together. A client handles the
 * failures that it expects. Any other exception ends that client and is reported by {@link #stop},
 * so a test cannot pass because its load died.
 *
 * <p>Thread safety: clients must be started and stopped by one thread at a time. {@link #isRunning}
 * and {@link #hasFailed} may be called from any thread.
 */
public final class LoadDriver {

  private final String name;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
  private volatile boolean running = true;

  /** Creates a driver whose name appears in thread names and error messages. */
  public LoadDriver(String name) {
    this.name = name;
  }

  /** Starts a client that paces itself and returns once {@link #isRunning} is false. */
  public void start(Runnable client) {
    Runnable guarded =
        () -> {
          try {
            client.run();
          } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
          }
        };
    threads.add(Threads.start(name + "-" + threads.size(), guarded));
  }

  /**
   * Starts a client that makes one blocking request at a time.
   *
   * @param pause the time to wait before each request
   * @param request makes the request with the given zero-based number
   */
  public void startClosedLoop(Duration pause, LongConsumer request) {
    Poll poll = new Poll(Ticker.system(), pause);
    start(() -> {
      for (long number = 0; poll.pause() && running; number++) {
        request.accept(number);
      }
    });
  }

  public int clients() {
    return threads.size();
  }

  public boolean isRunning() {
    return running;
  }

  /** Returns true if a client has thrown an exception. */
  public boolean hasFailed() {
    return failure.get() != null;
  }

  /**
   * Stops all clients and blocks until their threads have exited.
   *
   * @throws IllegalStateException if a client threw an exception, or on interruption
   */
  public void stop() {
    running = false;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for clients to stop", e);
    }
    if (hasFailed()) {
      throw new IllegalStateException("a client of " + name + " failed", failure.get());
    }
  }
}
