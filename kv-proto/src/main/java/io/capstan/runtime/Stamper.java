package io.capstan.runtime;

import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;

/**
 * A generator of one writer's stamps (hybrid logical clock timestamps). Each stamp is later than
 * every stamp that this writer has issued or seen (protocols.md Q1). Thread-safe.
 */
public final class Stamper {
  private final long writerHigh;
  private final long writerLow;
  private final AtomicReference<HybridTime> last = new AtomicReference<>(HybridTime.ZERO);
  private final AtomicLong sequence = new AtomicLong();

  /**
   * Creates a generator with a new writer id.
   *
   * @param random the source of the 128-bit writer id; must yield a different id after a process
   *     restart
   */
  public Stamper(RandomGenerator random) {
    this.writerHigh = random.nextLong();
    this.writerLow = random.nextLong();
  }

  /**
   * Returns the stamp for the next write.
   *
   * @param nowMillis the wall-clock time in milliseconds since the Unix epoch
   */
  public Stamp next(long nowMillis) {
    HybridTime time = last.updateAndGet(before -> before.tick(nowMillis));
    return new Stamp(time, writerHigh, writerLow, sequence.incrementAndGet());
  }

  /** Records another writer's stamp, so that all subsequent stamps are later. */
  public void seen(Stamp stamp) {
    last.updateAndGet(before -> before.compareTo(stamp.time()) >= 0 ? before : stamp.time());
  }
}
