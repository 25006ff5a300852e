package bench;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A source of distinct values of random lowercase letters, which LZ4 cannot compress. A value is a
 * random window of a pool that is far larger than a storage block, with a fresh beginning.
 * Thread-safe.
 */
final class Values {
  private static final int OFFSETS = 1 << 20;
  private static final int FRESH_BYTES = 8;

  private final int bytes;
  private final byte[] pool;

  Values(int bytes) {
    this.bytes = bytes;
    this.pool = new byte[OFFSETS + bytes];
    randomize(pool, pool.length);
  }

  byte[] next() {
    int offset = ThreadLocalRandom.current().nextInt(OFFSETS);
    byte[] value = Arrays.copyOfRange(pool, offset, offset + bytes);
    randomize(value, Math.min(bytes, FRESH_BYTES));
    return value;
  }

  private static void randomize(byte[] target, int length) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    for (int i = 0; i < length; i++) {
      target[i] = (byte) random.nextInt('a', 'z' + 1);
    }
  }
}
