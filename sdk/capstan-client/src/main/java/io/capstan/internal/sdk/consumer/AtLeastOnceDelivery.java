package io.capstan.internal.sdk.consumer;

import io.capstan.internal.sdk.recipe.ApplicationKeys;
import io.capstan.runtime.Ticker;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A delivery that stores the bookmark after the handler has returned. */
public record AtLeastOnceDelivery(ApplicationKeys keys, Consumer<PendingChange> handler)
    implements ConsumerDelivery {
  @Override
  public boolean mayRepeat() {
    return true;
  }

  @Override
  public void deliver(ConsumerProgress progress, BooleanSupplier mayContinue) {
    long end = Ticker.system().nanos() + BATCH_TIME.toNanos();
    int handled = 0;
    try {
      while (handled < progress.pending()
          && Ticker.system().nanos() - end < 0
          && mayContinue.getAsBoolean()) {
        handler.accept(progress.change(handled));
        handled++;
      }
    } catch (Throwable e) {
      throw new ChangeFailed(e);
    } finally {
      progress.advance(handled);
    }
    progress.saveIfDue();
  }
}
