package bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * A fixed set of 16-byte keys that are spread evenly over the key space. With tags, each hundred
 * keys share a prefix such as <code>{5692161d100b}</code>. Thread-safe.
 */
final class Dataset {
  static final int SCAN_ROWS = 20;

  private static final int ROWS_PER_TAG = 100;
  private static final int TAG_DIGITS = 12;

  /** The skew of the Zipfian distribution, as in YCSB. */
  private static final double THETA = 0.99;

  private static final int LOAD_TIMEOUT_SECONDS = 120;

  private final int size;
  private final boolean tagged;
  private final double[] cumulativeWeights;

  Dataset(int size, boolean tagged) {
    this.size = size;
    this.tagged = tagged;
    cumulativeWeights = new double[size];
    double sum = 0;
    for (int i = 0; i < size; i++) {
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

  int size() {
    return size;
  }

  /** Returns the key with the given number. Numbers below {@link #size} are loaded. */
  byte[] key(long number) {
    HexFormat hex = HexFormat.of();
    if (!tagged) {
      return hex.toHexDigits(scramble(number + 1)).getBytes(US_ASCII);
    }
    String tag = hex.toHexDigits(scramble(number / ROWS_PER_TAG + 1), TAG_DIGITS);
    return ("{" + tag + "}" + hex.toHexDigits(number % ROWS_PER_TAG, 2)).getBytes(US_ASCII);
  }

  byte[] newKey(RandomGenerator random) {
    return key(random.nextLong(size, Long.MAX_VALUE));
  }

  /** Scans from the key, or from an earlier one if its tag has too few further rows. */
  CompletionStage<?> scan(KvAdapter store, int number) {
    int excess = tagged ? Math.max(0, number % ROWS_PER_TAG + SCAN_ROWS - ROWS_PER_TAG) : 0;
    byte[] start = key(number - excess);
    return store.scan(Arrays.copyOf(start, tagged ? TAG_DIGITS + 2 : 0), start, SCAN_ROWS);
  }

  int zipfianNumber(RandomGenerator random) {
    double weight = random.nextDouble(cumulativeWeights[size - 1]);
    int index = Arrays.binarySearch(cumulativeWeights, weight);
    return index >= 0 ? index : -index - 1;
  }

  /** Stores a distinct value under every key, as {@link #writeEach} does. */
  int load(KvAdapter store, int valueBytes) throws InterruptedException {
    Values values = new Values(valueBytes);
    return load(store, key -> store.put(key, values.next()));
  }

  /** Writes every key as {@link #writeEach} does, on other threads if the store blocks. */
  int load(KvAdapter store, Function<byte[], CompletionStage<?>> write)
      throws InterruptedException {
    ExecutorService threads = Executors.newCachedThreadPool();
    Executor caller = store.blocks() ? threads : Runnable::run;
    try {
      return writeEach(
          key -> CompletableFuture.completedFuture(key).thenComposeAsync(write::apply, caller));
    } finally {
      threads.shutdown();
    }
  }

  /**
   * Writes every key once and returns the number of writes that failed.
   *
   * @throws IllegalStateException if more than a tenth of the writes fail, or the store hangs
   */
  int writeEach(Function<byte[], CompletionStage<?>> write) throws InterruptedException {
    // Only fast stores are given many keys, and those load faster in larger batches.
    int inFlight = Math.max(64, Math.min(1000, size / 400));
    Semaphore permits = new Semaphore(inFlight);
    Failures failures = new Failures();
    for (int number = 0; number < size; number++) {
      acquire(permits, 1);
      requireFew(failures);
      write
          .apply(key(number))
          .whenComplete((result, failure) -> {
            if (failure != null) {
              failures.add(failure);
            }
            permits.release();
          });
    }
    acquire(permits, inFlight);
    requireFew(failures);
    failures.last().ifPresent(last -> System.err.println("The last failed write: " + last));
    return failures.count();
  }

  private void requireFew(Failures failures) {
    if (failures.count() > size / 10) {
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
