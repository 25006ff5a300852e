package io.capstan;

import io.capstan.internal.sdk.consumer.ConsumerInstance;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A running instance of a {@link NamedConsumer}. Thread-safe. */
public final class ConsumerHandle implements AutoCloseable {
  private final ConsumerInstance instance;

  ConsumerHandle(ConsumerInstance instance) {
    this.instance = instance;
  }

  /**
   * Returns the age of this instance's oldest unhandled change, without a request. It keeps growing
   * while the handler is stuck or the feed cannot be read.
   */
  public Duration lag() {
    return instance.lag();
  }

  /** Returns the failure that the instance is retrying, or that ended it. */
  public Optional<Throwable> failure() {
    return instance.failure();
  }

  /**
   * Returns a stage that completes after the handler's last call: normally after {@link #close}, or
   * exceptionally if the consumer was deleted or given another prefix, the client was closed, or
   * the handler failed with a {@link LockLostException}.
   */
  public CompletionStage<Void> ended() {
    return instance.ended();
  }

  /**
   * Stores the bookmark, and hands this instance's keys to the others. Unless the handler calls it,
   * this waits up to the {@linkplain NamedConsumer#instanceTimeout instance timeout} for the
   * handler to return, and then interrupts it.
   */
  @Override
  public void close() {
    instance.close();
  }
}
