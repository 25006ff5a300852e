package io.capstan.runtime;

import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Factories for secure and for seeded random number generators. */
public final class Randoms {
  private Randoms() {}

  /** Returns a secure, thread-safe generator, for jitter and for ids unique across processes. */
  public static RandomGenerator system() {
    return new SecureRandom();
  }

  /** Returns a generator whose sequence depends only on the seed. It is not thread-safe. */
  public static RandomGenerator seeded(long seed) {
    return new SplittableRandom(seed);
  }
}
