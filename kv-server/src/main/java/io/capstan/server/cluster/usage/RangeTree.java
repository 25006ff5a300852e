package io.capstan.server.cluster.usage;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Entry;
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

  /** The size from which rows are so costly to read that ranges are halved by weight alone. */
  private static final long LARGE_ROW_BYTES = 16 << 10;

  /** The large rows in a range that is counted. Its weight can be wrong by one row. */
  private static final int LEAF_ROWS = 7;

  private static final int HALVING_STEPS_MAX = 256;

  private final Source source;
  private final KeyRange range;
  private final Hint hint;
  private final long weight;
  private final int depth;
  private @Nullable Figures counted;
  private @Nullable Halves halves;

  /** The stored rows. */
  interface Source {
    long approximateBytes(KeyRange range);

    /** Returns the first or last entry of a range. */
    Optional<Entry> end(KeyRange range, ScanOrder order);

    /** Counts a range, or returns empty if that takes more work. */
    Optional<Figures> count(KeyRange range, long costMax);

    /** Returns a guess at the weight of one byte of large rows, which may be compressed. */
    double weightPerByte();

    /** Lowers that guess, because a range had more large rows than its weight suggested. */
    void lowerWeightPerByte();
  }

  /** The heaviest part of a range, and the size of its rows, or 0 if they are not large. */
  private record Hint(KeyRange span, long rowBytes) {}

  private record Halves(RangeTree light, RangeTree heavy) {
    double lightShare() {
      return (double) (light.weight + WEIGHT_MIN) / (light.weight + heavy.weight + 2 * WEIGHT_MIN);
    }
  }

  RangeTree(Source source, KeyRange range) {
    this(source, range, new Hint(range, 0), 0);
  }

  private RangeTree(Source source, KeyRange range, Hint hint, int depth) {
    this.source = source;
    this.range = range;
    this.hint = hint;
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
    double largeLeaf = LEAF_ROWS * hint.rowBytes() * source.weightPerByte();
    if (depth == DEPTH_MAX) {
      tryCount(Long.MAX_VALUE);
    } else if (weight > (hint.rowBytes() == 0 ? LEAF_WEIGHT : largeLeaf)) {
      halveByWeight();
    } else if (!tryCount(Math.max(LEAF_COST_MAX, 2 * LEAF_ROWS * hint.rowBytes()))) {
      long rowBytes = halveBetweenStoredKeys();
      if (rowBytes > 0 && hint.rowBytes() > 0) {
        source.lowerWeightPerByte();
      }
    }
  }

  /** Looks for a key with weight on both sides, without reading rows if it finds one. */
  private void halveByWeight() {
    KeyRange span = hint.span();
    int steps = hint.rowBytes() == 0 ? 1 : HALVING_STEPS_MAX;
    for (int i = 0; i < steps && Arrays.compareUnsigned(span.from(), span.to()) < 0; i++) {
      Halves tried = halve(range, new Hint(span, hint.rowBytes()), middle(span.from(), span.to()));
      if (tried.light.weight > 0) {
        halves = tried;
        return;
      }
      span = tried.heavy.hint.span();
    }
    halveBetweenStoredKeys();
  }

  /** Skips the prefix that all keys share, at the cost of two reads. Returns the new row size. */
  private long halveBetweenStoredKeys() {
    Entry first = source.end(range, ScanOrder.FORWARD).orElse(null);
    Entry last = first == null ? null : source.end(range, ScanOrder.REVERSE).orElse(null);
    if (first == null || last == null || Arrays.equals(first.key(), last.key())) {
      tryCount(Long.MAX_VALUE);
      return 0;
    }
    long smaller = Math.min(first.bytes(), last.bytes());
    var stored = new KeyRange(first.key(), RowKey.successor(last.key()));
    var found = new Hint(stored, smaller < LARGE_ROW_BYTES ? 0 : smaller);
    halves = halve(stored, found, middle(first.key(), last.key()));
    return found.rowBytes();
  }

  private Halves halve(KeyRange whole, Hint known, byte[] middle) {
    Hint below = new Hint(new KeyRange(known.span().from(), middle), known.rowBytes());
    Hint above = new Hint(new KeyRange(middle, known.span().to()), known.rowBytes());
    var low = new RangeTree(source, new KeyRange(whole.from(), middle), below, depth + 1);
    var high = new RangeTree(source, new KeyRange(middle, whole.to()), above, depth + 1);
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
