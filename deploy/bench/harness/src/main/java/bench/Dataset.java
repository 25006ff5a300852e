package bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** A fixed set of 16-byte keys that are spread evenly over the key space. Thread-safe. */
final class Dataset {
  /** The skew of the Zipfian distribution, as in YCSB. */
  private static final double THETA = 0.99;

  private static final int LOAD_TIMEOUT_SECONDS = 120;

  private final byte[][] keys;
  private final double[] cumulativeWeights;

  Dataset(int size) {
    keys = new byte[size][];
    cumulativeWeights = new double[size];
    double sum = 0;
    for (int i = 0; i < size; i++) {
      keys[i] = HexFormat.of().toHexDigits(scramble(i + 1L)).getBytes(US_ASCII);
      sum += 1 / Math.pow(i + 1.0, THETA);
      cumulativeWeights[i] = sum;
    }
  }

  /** Applies the SplitMix64 finalizer, which is a bijection and so keeps the keys distinct. */
  private static long scramble(long number) {
    long z = (number ^ (number >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }

  /** Returns a value of random lowercase letters. */
  static byte[] randomValue(int bytes) {
    byte[] value = new byte[bytes];
    for (int i = 0; i < bytes; i++) {
      value[i] = (byte) ThreadLocalRandom.current().nextInt('a', 'z' + 1);
    }
    return value;
  }

  int size() {
    return keys.length;
  }

  byte[] uniformKey(RandomGenerator random) {
    return keys[random.nextInt(keys.length)];
  }

  byte[] zipfianKey(RandomGenerator random) {
    double weight = random.nextDouble(cumulativeWeights[keys.length - 1]);
    int index = Arrays.binarySearch(cumulativeWeights, weight);
    return keys[index >= 0 ? index : -index - 1];
  }

  /**
   * Writes every key once and returns the number of writes that failed.
   *
   * @throws IllegalStateException if more than a tenth of the writes fail, or the store hangs
   */
  int load(KvAdapter store, int valueBytes) throws InterruptedException {
    byte[] value = randomValue(valueBytes);
    // Only fast stores are given many keys, and those load faster in larger batches.
    int inFlight = Math.max(64, Math.min(1000, keys.length / 400));
    Semaphore permits = new Semaphore(inFlight);
    Failures failures = new Failures();
    for (byte[] key : keys) {
      acquire(permits, 1);
      requireFew(failures);
      store
          .put(key, value)
          .whenComplete(
              (result, failure) -> {
                if (failure != null) {
                  failures.add(failure);
                }
                permits.release();
              });
    }
    acquire(permits, inFlight);
    requireFew(failures);
    return failures.count();
  }

  private void requireFew(Failures failures) {
    if (failures.count() > keys.length / 10) {
      throw new IllegalStateException(
          "more than a tenth of the keys could not be loaded: " + failures.last().orElse(""));
    }
  }

  private static void acquire(Semaphore permits, int count) throws InterruptedException {
    if (!permits.tryAcquire(count, LOAD_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          "the store did not answer for " + LOAD_TIMEOUT_SECONDS + " s while keys were loaded");
    }
  }
}
