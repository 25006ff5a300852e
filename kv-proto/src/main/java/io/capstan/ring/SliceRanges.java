package io.capstan.ring;

import com.google.protobuf.ByteString;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.function.Predicate;

/** Operations on contiguous ranges of slices. Every empty result equals {@link #NONE}. */
public final class SliceRanges {
  public static final SliceRange NONE = SliceRange.getDefaultInstance();
  public static final SliceRange ALL = between(0, Token.SLICES);

  private SliceRanges() {}

  /** Returns the slices from {@code first} (inclusive) to {@code end} (exclusive). */
  public static SliceRange between(int first, int end) {
    return first < end
        ? SliceRange.newBuilder().setFirst(first).setCount(end - first).build()
        : NONE;
  }

  public static SliceRange of(Shard shard) {
    return between(shard.getFirstSlice(), shard.getFirstSlice() + shard.getSlices());
  }

  /** Returns a copy of the shard with the given slices. */
  public static Shard assign(Shard shard, SliceRange slices) {
    return shard.toBuilder().setFirstSlice(slices.getFirst()).setSlices(slices.getCount()).build();
  }

  /** Returns the first slice after the range. */
  public static int end(SliceRange range) {
    return range.getFirst() + range.getCount();
  }

  /** Returns true if a range from an untrusted source lies within the token space. */
  public static boolean isValid(SliceRange range) {
    return range.getFirst() >= 0
        && range.getCount() >= 0
        && range.getCount() <= Token.SLICES - range.getFirst();
  }

  public static boolean contains(SliceRange range, int slice) {
    return slice >= range.getFirst() && slice < end(range);
  }

  /** Returns true if every slice of {@code part} is in the range. */
  public static boolean contains(SliceRange range, SliceRange part) {
    return part.getCount() == 0 || (part.getFirst() >= range.getFirst() && end(part) <= end(range));
  }

  /**
   * Returns a test for the keys of a keyspace, with or without hash tags, that are in the range.
   */
  public static Predicate<ByteString> keyFilter(SliceRange range, boolean hashTags) {
    return range.getCount() == Token.SLICES
        ? key -> true
        : key -> contains(range, ShardLayout.sliceOf(hashTags, key.toByteArray()));
  }

  public static SliceRange intersection(SliceRange a, SliceRange b) {
    return between(Math.max(a.getFirst(), b.getFirst()), Math.min(end(a), end(b)));
  }

  /** Returns true if {@code part} is a nonempty prefix or suffix of the range. */
  public static boolean canRemove(SliceRange range, SliceRange part) {
    return part.getCount() > 0
        && contains(range, part)
        && (part.getFirst() == range.getFirst() || end(part) == end(range));
  }

  /** Returns the range without a part for which {@link #canRemove} holds. */
  public static SliceRange remove(SliceRange range, SliceRange part) {
    return part.getFirst() == range.getFirst()
        ? between(end(part), end(range))
        : between(range.getFirst(), part.getFirst());
  }

  /** Returns true if the range is empty or adjacent to {@code part}. */
  public static boolean canAdd(SliceRange range, SliceRange part) {
    return range.getCount() == 0 || end(range) == part.getFirst() || end(part) == range.getFirst();
  }

  /** Returns the range with a part for which {@link #canAdd} holds. */
  public static SliceRange add(SliceRange range, SliceRange part) {
    return range.getCount() == 0
        ? part
        : between(Math.min(range.getFirst(), part.getFirst()), Math.max(end(range), end(part)));
  }

  /** Returns the range with inclusive bounds, such as {@code 0-127}, or {@code none}. */
  public static String format(SliceRange range) {
    return range.getCount() == 0 ? "none" : range.getFirst() + "-" + (end(range) - 1);
  }
}
