package io.capstan.internal.sdk.consumer;

import io.capstan.ring.Token;
import io.capstan.v1.FeedBookmark;
import java.time.Duration;
import java.time.InstantSource;
import java.util.BitSet;

/** The lag of one instance, which grows with time unless progress is recorded. Thread-safe. */
final class ConsumerLag {
  /** The time without a response after which a slice no longer counts as caught up. */
  private static final long SILENCE_MILLIS = 5_000;

  private final InstantSource clock;

  /** For each slice, the time before which all changes have been handled. */
  private final long[] handledUntil = new long[Token.SLICES];

  private final BitSet caughtUp = new BitSet();
  private BitSet owned = new BitSet();

  ConsumerLag(InstantSource clock) {
    this.clock = clock;
  }

  static BitSet slices(FeedBookmark bookmark) {
    BitSet slices = new BitSet();
    bookmark
        .getCursorsList()
        .forEach(cursor ->
            slices.set(cursor.getFirstSlice(), cursor.getFirstSlice() + cursor.getSlices()));
    return slices;
  }

  synchronized void assign(FeedBookmark share) {
    BitSet gained = slices(share);
    gained.andNot(owned);
    set(gained, Long.MAX_VALUE);
    caughtUp.or(gained);
    owned = slices(share);
  }

  synchronized void behind(FeedBookmark part, long sinceMillis) {
    set(slices(part), sinceMillis);
    caughtUp.andNot(slices(part));
  }

  synchronized void caughtUp(FeedBookmark part) {
    set(slices(part), Long.MAX_VALUE);
    caughtUp.or(slices(part));
  }

  private void set(BitSet slices, long millis) {
    long time = Math.min(millis, clock.millis());
    slices.stream().forEach(slice -> handledUntil[slice] = time);
  }

  synchronized Duration get() {
    long now = clock.millis();
    return Duration.ofMillis(
        owned.stream()
            .filter(slice -> !caughtUp.get(slice) || now - handledUntil[slice] > SILENCE_MILLIS)
            .mapToLong(slice -> now - handledUntil[slice])
            .reduce(0, Math::max));
  }
}
