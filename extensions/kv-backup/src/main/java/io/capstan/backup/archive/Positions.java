package io.capstan.backup.archive;

import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.watch.FeedBookmarks;
import java.util.Arrays;
import java.util.function.LongBinaryOperator;
import java.util.stream.IntStream;

/** Slice-by-slice comparisons of bookmarks that cover all slices of one feed. */
final class Positions {
  private Positions() {}

  static long[] of(FeedBookmark bookmark) {
    long[] positions = new long[Token.SLICES];
    for (FeedCursor cursor : bookmark.getCursorsList()) {
      int first = cursor.getFirstSlice();
      Arrays.fill(positions, first, first + cursor.getSlices(), cursor.getPosition());
    }
    return positions;
  }

  /** Returns true if {@code bookmark} is at or after {@code other} in every slice. */
  static boolean reaches(FeedBookmark bookmark, FeedBookmark other) {
    long[] reached = of(bookmark);
    long[] needed = of(other);
    return IntStream.range(0, Token.SLICES).allMatch(slice -> reached[slice] >= needed[slice]);
  }

  static FeedBookmark min(FeedBookmark a, FeedBookmark b) {
    return combine(a, b, Math::min);
  }

  static FeedBookmark max(FeedBookmark a, FeedBookmark b) {
    return combine(a, b, Math::max);
  }

  private static FeedBookmark combine(FeedBookmark a, FeedBookmark b, LongBinaryOperator choice) {
    long[] left = of(a);
    long[] right = of(b);
    FeedBookmark.Builder result = a.toBuilder().clearCursors();
    for (int slice = 0; slice < Token.SLICES; slice++) {
      result
          .addCursorsBuilder()
          .setFirstSlice(slice)
          .setSlices(1)
          .setPosition(choice.applyAsLong(left[slice], right[slice]));
    }
    return FeedBookmarks.within(result.build(), SliceRanges.ALL); // joins equal cursors
  }
}
