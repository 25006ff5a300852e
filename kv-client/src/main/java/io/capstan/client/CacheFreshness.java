package io.capstan.client;

import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.FeedPage;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * For each slice, the time before which a near cache has handled all acknowledged writes. As in a
 * follower (reads.md R10), an age is the larger by the monotonic and the wall clock, because one
 * stops during a suspension and the other can be set back.
 *
 * <p>Thread-safe, but for one page at a time.
 */
final class CacheFreshness {
  /** One moment on both local clocks. */
  record Mark(long nanos, long wallMillis) {
    /** Returns an upper bound on the time until {@code now}, allowing for drift and rounding. */
    long ageMillis(Mark now) {
      long monotonic = TimeUnit.NANOSECONDS.toMillis(now.nanos - nanos);
      long age = Math.max(0, Math.max(monotonic, now.wallMillis - wallMillis));
      return age + age / 1000 + 2;
    }

    Mark earliest(Mark other) {
      return new Mark(
          nanos - other.nanos < 0 ? nanos : other.nanos, Math.min(wallMillis, other.wallMillis));
    }

    Mark advancedTo(long laterNanos) {
      return new Mark(laterNanos, wallMillis + TimeUnit.NANOSECONDS.toMillis(laterNanos - nanos));
    }
  }

  private final Ticker ticker;
  private final InstantSource wall;
  private final AtomicReferenceArray<Mark> proofs = new AtomicReferenceArray<>(Token.SLICES);

  /** The arrival of each slice's last page, which precedes any suspension of the next request. */
  private final Mark[] arrivals = new Mark[Token.SLICES];

  /** Starts fresh, because the cache is empty, and later fills see all earlier writes. */
  CacheFreshness(Ticker ticker, InstantSource wall) {
    this.ticker = ticker;
    this.wall = wall;
    Mark start = now();
    for (int slice = 0; slice < Token.SLICES; slice++) {
      proofs.set(slice, start);
      arrivals[slice] = start;
    }
  }

  Mark now() {
    return new Mark(ticker.nanos(), wall.millis());
  }

  Mark proof(int slice) {
    return proofs.get(slice);
  }

  /** Records a page whose keys have been invalidated. */
  void advance(FeedPage page, long sentNanos) {
    Mark now = now();
    for (FeedCursor cursor : page.getNext().getCursorsList()) {
      int end = cursor.getFirstSlice() + cursor.getSlices();
      for (int slice = cursor.getFirstSlice(); slice < end; slice++) {
        if (page.getCurrent()) {
          proofs.set(slice, arrivals[slice].advancedTo(sentNanos));
        }
        arrivals[slice] = now;
      }
    }
  }
}
