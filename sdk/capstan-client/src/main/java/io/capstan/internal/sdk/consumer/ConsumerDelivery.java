package io.capstan.internal.sdk.consumer;

import io.capstan.internal.sdk.recipe.ApplicationKeys;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** A way to pass changes to a consumer's handler, and to store the progress. Not thread-safe. */
public interface ConsumerDelivery {
  /** The time after which a batch takes no further changes. */
  Duration BATCH_TIME = Duration.ofMillis(250);

  /** Returns the keys whose changes the handler receives. */
  ApplicationKeys keys();

  /** Returns true if the handler's effects can outlast a crash although the bookmark does not. */
  boolean mayRepeat();

  /**
   * Handles one batch of the pending changes, of which there is at least one.
   *
   * @param mayContinue returns false if the batch must end early
   * @throws ChangeFailed if the change that is then the first pending one has failed
   */
  void deliver(ConsumerProgress progress, BooleanSupplier mayContinue);
}
