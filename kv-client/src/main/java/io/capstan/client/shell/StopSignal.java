package io.capstan.client.shell;

import io.capstan.runtime.Threads;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A flag that is set on Ctrl-C or any other orderly JVM shutdown. Shutdown then waits up to {@value
 * #SECONDS_MAX} seconds for {@link #close}. Any thread may poll {@link #asked}; close only once.
 */
public final class StopSignal implements AutoCloseable {
  private static final int SECONDS_MAX = 5;

  private final CountDownLatch ended = new CountDownLatch(1);
  private final Thread hook = Threads.daemon("kv-stop", this::stop);
  private volatile boolean requested;

  public StopSignal() {
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /** Returns true if shutdown has been requested. */
  public boolean asked() {
    return requested;
  }

  private void stop() {
    requested = true;
    try {
      boolean unused = ended.await(SECONDS_MAX, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Signals that the command has finished, allowing shutdown to proceed. */
  @Override
  public void close() {
    ended.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException alreadyShuttingDown) {
      // The hook is already running, and the latch has released it.
    }
  }
}
