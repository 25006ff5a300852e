package io.capstan.backup;

import io.capstan.backup.consumer.ConsumerRestore;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The retries of a restore's administrative steps, which must be idempotent. All methods block.
 *
 * @param timeout how long to repeat a step after its first transient failure
 */
record Retries(Duration timeout, Terminal terminal, BooleanSupplier stopped)
    implements ConsumerRestore.Retrying {
  private static final Duration PAUSE = Duration.ofMillis(250);

  @Override
  public void run(Runnable step) {
    var unused =
        get(() -> {
          step.run();
          return true;
        });
  }

  /** Returns the step's result, or throws its last failure. */
  @Override
  public <T> T get(Supplier<T> step) {
    Ticker ticker = Ticker.system();
    long deadline = 0;
    for (boolean first = true; ; first = false) {
      try {
        return step.get();
      } catch (CapstanException | CompletionException e) {
        CapstanException cause = CapstanException.from(e);
        deadline = first ? ticker.nanos() + timeout.toNanos() : deadline;
        if (!isTransient(cause.failure(), first)
            || ticker.nanos() - deadline >= 0
            || !new Poll(ticker, PAUSE).pause()
            || stopped.getAsBoolean()) {
          throw e;
        }
        if (first) {
          terminal.warn("retrying within --patience: " + cause.error().getMessage());
        }
      }
    }
  }

  private static boolean isTransient(Failure failure, boolean first) {
    // A creation or drop that timed out can take effect during the next attempt.
    return failure.mayPass()
        || (!first && (failure == Failure.KEYSPACE_EXISTS || failure == Failure.KEYSPACE_UNKNOWN));
  }
}
