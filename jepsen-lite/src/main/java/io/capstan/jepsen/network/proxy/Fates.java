package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Disturbance.Duplicate;
import io.capstan.jepsen.network.Disturbance.Loss;
import io.capstan.jepsen.network.Disturbance.Reorder;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A random source of the {@link Fate} of each message on one link, which is {@code ONCE} until
 * {@link #disturb} is called. Confined to the network's event loop, except for the constructor.
 */
final class Fates implements Supplier<Fate> {
  private final RandomGenerator random;
  private final AtomicLong hit = new AtomicLong();
  private double lost;
  private double twice;
  private double later;

  Fates(RandomGenerator random) {
    this.random = random;
  }

  /** Draws the fate of a message, and counts the message if it is affected. */
  @Override
  public Fate get() {
    Fate fate = uncounted();
    if (fate != Fate.ONCE) {
      hit.incrementAndGet();
    }
    return fate;
  }

  /** Returns the number of counted messages whose fate was not {@code ONCE}. Thread-safe. */
  long hit() {
    return hit.get();
  }

  /** Draws the fate of a message without counting it. */
  Fate uncounted() {
    if (draw(lost)) {
      return Fate.LOST;
    }
    if (draw(twice)) {
      return Fate.TWICE;
    }
    return draw(later) ? Fate.LATER : Fate.ONCE;
  }

  private boolean draw(double probability) {
    return probability > 0 && random.nextDouble() < probability;
  }

  /** Sets the probability of loss, duplication or reordering. */
  void disturb(Disturbance how) {
    if (how instanceof Loss loss) {
      lost = loss.probability();
    } else if (how instanceof Duplicate duplicate) {
      twice = duplicate.probability();
    } else if (how instanceof Reorder reorder) {
      later = reorder.probability();
    } else {
      throw new AssertionError(how);
    }
  }

  void heal() {
    lost = 0;
    twice = 0;
    later = 0;
  }
}
