package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.SliceRange;
import java.util.Collections;
import java.util.List;

/** The results of range deletions whose attempts were divided differently among the shards. */
public final class RangeDeletes {
  private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[1]);

  private RangeDeletes() {}

  /** Returns the {@code next} key that makes the caller repeat the whole step. */
  public static ByteString start(DeleteRange range) {
    return Collections.max(
        List.of(LOWEST_KEY, range.getPrefix(), range.getStart()),
        ByteString.unsignedLexicographicalComparator());
  }

  /**
   * Adapts a recorded outcome to the slices of a retry. After a split, only one half reports the
   * deleted rows. After a merge, the rows of the other slices remain to be deleted.
   */
  static WriteOutcome forSlices(DeleteRange range, SliceRange requested, WriteOutcome recorded) {
    if (!recorded.hasSlices()) {
      return recorded;
    }
    WriteOutcome.Builder outcome = recorded.toBuilder();
    if (!SliceRanges.contains(requested, recorded.getSlices().getFirst())) {
      outcome.clearNumber();
    }
    if (!SliceRanges.contains(recorded.getSlices(), requested)) {
      outcome.setNext(start(range));
    }
    return outcome.build();
  }
}
