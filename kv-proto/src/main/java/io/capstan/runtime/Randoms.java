package io.capstan.runtime;

import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Factories for secure and for seeded random number generators. */
public final class Randoms {
  private Randoms() {}

  /**
   * Returns a secure generator, for jitter and for ids that must not collide between processes. The
   * generator is thread-safe.
   */
  public static RandomGenerator system() {
    return new SecureRandom();
  }

  /**
   * Returns a generator that always produces the same sequence for the same seed. The generator is
   * not thread-safe.
   */
  public static RandomGenerator seeded(long seed) {
    return new SplittableRandom(seed);
  }
}
