package io.capstan;

import static io.capstan.ring.KeyRanges.ORDER;

import com.google.protobuf.ByteString;
import io.capstan.client.KeyFilter;
import io.capstan.client.ScanRange;
import io.capstan.ring.PartKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * The keys of a range of integers that are stored as decimal text. They are not contiguous in byte
 * order: "10" sorts between "1" and "2". Immutable.
 */
final class DecimalRange implements KeyFilter {
  /** The suffix that sorts after a key and its {@link PartKey}s, but before any longer number. */
  private static final ByteString AFTER_PARTS = ByteString.copyFrom(new byte[] {1});

  private static final int DIGITS_MAX = 19;

  private final long start;
  private final long end;
  private final List<Run> runs = new ArrayList<>();

  /** Consecutive numbers of one sign and length, whose texts sort by magnitude. */
  private record Run(long first, int step, long count) {
    ByteString key(long index) {
      return text(first + step * index);
    }

    ByteString after(long index) {
      return key(index).concat(AFTER_PARTS);
    }

    /** Returns the first key whose rows are not all below the bound, if any. */
    Stream<ByteString> firstFrom(ByteString bound) {
      long below = countWhile(index -> ORDER.compare(after(index), bound) <= 0);
      return below == count ? Stream.empty() : Stream.of(key(below));
    }

    /** Returns the end of the rows of the last key below the bound, if any. */
    Stream<ByteString> endBefore(ByteString bound) {
      long below = countWhile(index -> ORDER.compare(key(index), bound) < 0);
      return below == 0 ? Stream.empty() : Stream.of(after(below - 1));
    }

    private long countWhile(LongPredicate holds) {
      long low = 0;
      long high = count;
      while (low < high) {
        long middle = (low + high) >>> 1;
        if (holds.test(middle)) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }
  }

  /** Creates the range from {@code start}, inclusive, to {@code end}, exclusive. */
  DecimalRange(long start, long end) {
    this.start = start;
    this.end = end;
    long least = 1;
    for (int digits = 1; digits < DIGITS_MAX; digits++) {
      addRun(digits == 1 ? 0 : least, 10 * least - 1);
      addRun(1 - 10 * least, -least);
      least *= 10;
    }
    addRun(least, Long.MAX_VALUE);
    addRun(Long.MIN_VALUE, -least);
  }

  boolean isInverted() {
    return start > end;
  }

  private void addRun(long least, long greatest) {
    long low = Math.max(least, start);
    long high = Math.min(greatest, end - 1);
    if (start < end && low <= high) {
      runs.add(low < 0 ? new Run(high, -1, high - low + 1) : new Run(low, 1, high - low + 1));
    }
  }

  /**
   * Returns the range if its bounds are integers that the codec writes as unpadded decimal text.
   */
  static <K> Optional<DecimalRange> of(Codec<K> keys, K start, K end) {
    if (!isDecimal(keys, start) || !isDecimal(keys, end)) {
      return Optional.empty();
    }
    DecimalRange range = new DecimalRange(((Number) start).longValue(), ((Number) end).longValue());
    // Padding shows on the shortest number, which is a bound unless the range includes zero.
    boolean padded = range.matches(text(0)) && !isDecimal(keys, keys.decode(text(0).toByteArray()));
    return padded ? Optional.empty() : Optional.of(range);
  }

  private static <K> boolean isDecimal(Codec<K> keys, K key) {
    return (key instanceof Long || key instanceof Integer || key instanceof Short)
        && ByteString.copyFrom(keys.encode(key)).equals(text(((Number) key).longValue()));
  }

  /**
   * Returns a byte range that includes all keys. It is never narrower than the encoded bounds, to
   * which the stored positions of release 3 refer.
   */
  ScanRange span() {
    ByteString first = text(start);
    ByteString after = text(end);
    for (Run run : runs) {
      first = min(first, run.key(0));
      after = max(after, run.after(run.count() - 1));
    }
    return ScanRange.all().from(first.toByteArray()).to(after.toByteArray());
  }

  @Override
  public boolean matches(ByteString row) {
    ByteString key = PartKey.parse(row).map(PartKey::key).orElse(row);
    try {
      long number = Long.parseLong(key.toStringUtf8());
      return start <= number && number < end && key.equals(text(number));
    } catch (NumberFormatException notANumber) {
      return false;
    }
  }

  @Override
  public ByteString skip(ByteString bound, boolean reverse) {
    Optional<ByteString> nearest =
        reverse
            ? runs.stream().flatMap(run -> run.endBefore(bound)).max(ORDER)
            : runs.stream().flatMap(run -> run.firstFrom(bound)).min(ORDER);
    return nearest.map(key -> reverse ? min(key, bound) : max(key, bound)).orElse(ByteString.EMPTY);
  }

  private static ByteString min(ByteString a, ByteString b) {
    return ORDER.compare(a, b) <= 0 ? a : b;
  }

  private static ByteString max(ByteString a, ByteString b) {
    return ORDER.compare(a, b) >= 0 ? a : b;
  }

  private static ByteString text(long number) {
    return ByteString.copyFromUtf8(Long.toString(number));
  }
}
