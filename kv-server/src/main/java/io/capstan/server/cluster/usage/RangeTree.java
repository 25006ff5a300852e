package io.capstan.server.cluster.usage;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.ScanOrder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A range of keys that is halved on demand until its parts are small enough to count. A random
 * descent that divides each count by the probability of reaching it is an unbiased estimate of the
 * whole (Knuth, <em>Estimating the Efficiency of Backtrack Programs</em>, 1975). The probabilities
 * follow the store's approximate sizes, whose errors thus only add variance. Not thread-safe.
 */
final class RangeTree {
  /** The approximate size of a range that is counted instead of halved. */
  private static final long LEAF_WEIGHT = 48 << 10;

  private static final long LEAF_COST_MAX = 512 << 10;

  /** Added to each weight, because a range within one block of a file has a size of 0. */
  private static final long WEIGHT_MIN = 1 << 10;

  /** A half below this share is always visited, since it can have most rows in few bytes. */
  private static final double LIGHT_SHARE = 1.0 / 8;

  private static final int DEPTH_MAX = 200;

  private final Source source;
  private final KeyRange range;
  private final long weight;
  private final int depth;
  private @Nullable Figures counted;
  private @Nullable Halves halves;

  /** The stored rows. */
  interface Source {
    long approximateBytes(KeyRange range);

    /** Returns the first or last stored key of a range. */
    Optional<byte[]> end(KeyRange range, ScanOrder order);

    /** Counts a range, or returns empty if that takes more work. */
    Optional<Figures> count(KeyRange range, long costMax);
  }

  private record Halves(RangeTree light, RangeTree heavy) {
    double lightShare() {
      return (double) (light.weight + WEIGHT_MIN) / (light.weight + heavy.weight + 2 * WEIGHT_MIN);
    }
  }

  RangeTree(Source source, KeyRange range) {
    this(source, range, 0);
  }

  private RangeTree(Source source, KeyRange range, int depth) {
    this.source = source;
    this.range = range;
    this.weight = source.approximateBytes(range);
    this.depth = depth;
  }

  long weight() {
    return weight;
  }

  /** Counts the whole range unless that takes more work, and returns true if it is counted. */
  boolean tryCount(long costMax) {
    if (counted == null) {
      counted = source.count(range, costMax).orElse(null);
    }
    return isCounted();
  }

  boolean isCounted() {
    return counted != null;
  }

  /** Returns an estimate from about this many descents, which are spread evenly over the range. */
  Figures estimate(int descents, RandomGenerator random) {
    if (counted == null && halves == null) {
      expand();
    }
    Halves both = halves;
    if (counted != null || both == null) {
      return counted == null ? Figures.NONE : counted;
    }
    double share = both.lightShare();
    if (descents == 1 && share >= LIGHT_SHARE) {
      return random.nextDouble() < share
          ? both.light.estimate(1, random).times(1 / share)
          : both.heavy.estimate(1, random).times(1 / (1 - share));
    }
    int light = (int) Math.round(descents * share);
    return both.light
        .estimate(Math.max(1, light), random)
        .plus(both.heavy.estimate(Math.max(1, descents - light), random));
  }

  private void expand() {
    if (depth == DEPTH_MAX) {
      tryCount(Long.MAX_VALUE);
    } else if (weight > LEAF_WEIGHT || !tryCount(LEAF_COST_MAX)) {
      Halves blind = halve(range, middle(range.from(), range.to()));
      if (blind.light.weight > 0) {
        halves = blind;
      } else {
        halveBetweenStoredKeys();
      }
    }
  }

  /** Skips the prefix that all keys share, at the cost of two reads. */
  private void halveBetweenStoredKeys() {
    byte[] first = source.end(range, ScanOrder.FORWARD).orElse(null);
    byte[] last = first == null ? null : source.end(range, ScanOrder.REVERSE).orElse(null);
    if (first == null || last == null || Arrays.equals(first, last)) {
      tryCount(Long.MAX_VALUE);
    } else {
      halves = halve(new KeyRange(first, RowKey.successor(last)), middle(first, last));
    }
  }

  private Halves halve(KeyRange whole, byte[] middle) {
    var low = new RangeTree(source, new KeyRange(whole.from(), middle), depth + 1);
    var high = new RangeTree(source, new KeyRange(middle, whole.to()), depth + 1);
    return low.weight <= high.weight ? new Halves(low, high) : new Halves(high, low);
  }

  /** Returns a key about halfway between two, which is above the first and at most the second. */
  private static byte[] middle(byte[] low, byte[] high) {
    int shared = Arrays.mismatch(low, high);
    long mean = (digits(low, shared) + digits(high, shared)) / 2;
    byte[] middle =
        ByteBuffer.allocate(shared + Integer.BYTES).put(low, 0, shared).putInt((int) mean).array();
    return Arrays.compareUnsigned(low, middle) < 0 && Arrays.compareUnsigned(middle, high) < 0
        ? middle
        : high;
  }

  private static long digits(byte[] key, int from) {
    byte[] padded = Arrays.copyOfRange(key, from, from + Integer.BYTES);
    return Integer.toUnsignedLong(ByteBuffer.wrap(padded).getInt());
  }
}
