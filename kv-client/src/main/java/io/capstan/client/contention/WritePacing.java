package io.capstan.client.contention;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The pause after a successful compare-and-set, in which other clients can write the row. Backoff
 * alone is unfair: the winner learns the new version first, and so wins again.
 *
 * <p>The pause grows with each conflict and decays with each success. A client that always wins
 * sees no conflicts, so it also pauses after a streak of writes. A pause counts from the previous
 * write, and so does not delay occasional ones.
 *
 * <p>Rows share a fixed table by their hashes; a collision affects only timing. Thread-safe.
 */
public final class WritePacing {
  private static final int SLOTS = 1024;
  private static final int STREAK_WRITES = 8;
  private static final long STREAK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long MEAN_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(1500);

  /** A longer attempt is taken for a stall, such as an election. */
  private static final long ATTEMPT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(250);

  /** The shortest gap in a streak of touches, which would otherwise starve any slower writer. */
  private static final long TOUCH_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final AtomicReferenceArray<@Nullable Pace> slots = new AtomicReferenceArray<>(SLOTS);
  private final RandomGenerator random;

  /**
   * A successful attempt, with its ticker times.
   *
   * @param conflicts the number of failed attempts before it
   * @param combined whether it served several calls
   * @param touch whether it left the value unchanged
   */
  public record Success(long start, long end, int conflicts, boolean combined, boolean touch) {}

  private record Pace(int row, long end, long pause, long mean, long streakStart, int streak) {}

  public WritePacing(RandomGenerator random) {
    this.random = random;
  }

  /** Returns the rest of the pause of the row with the given hash, or zero. */
  public long delayNanos(int row, long now) {
    Pace last = find(row, now);
    return last == null ? 0 : Math.max(0, last.end + last.pause - now);
  }

  /** Starts the pause of the row with the given hash. */
  public void record(int row, Success write) {
    Pace last = find(row, write.start);
    long attempt = Math.min(write.end - write.start, ATTEMPT_NANOS_MAX);
    long decayed = last == null ? 0 : last.mean - last.mean / 8;
    long mean = Math.min(decayed + 2 * attempt * write.conflicts, MEAN_NANOS_MAX);
    long pause = jittered(Math.max(mean < attempt / 4 ? 0 : mean, write.combined ? attempt : 0));

    long gap = Math.max(2 * attempt, write.touch ? TOUCH_GAP_NANOS : 0);
    long streakStart = write.start;
    int streak = 1;
    if (last != null && last.streak > 0 && write.start - last.end < gap) {
      streakStart = last.streakStart;
      streak = last.streak + 1;
    }
    if (streak >= STREAK_WRITES && write.end - streakStart >= STREAK_NANOS) {
      pause = Math.max(pause, gap);
      streak = 0;
    }
    slots.set(
        Math.floorMod(row, SLOTS), new Pace(row, write.end, pause, mean, streakStart, streak));
  }

  private long jittered(long mean) {
    return mean == 0 ? 0 : mean / 2 + random.nextLong(mean);
  }

  private @Nullable Pace find(int row, long now) {
    Pace pace = slots.get(Math.floorMod(row, SLOTS));
    return pace != null && pace.row == row && now - pace.end < 4 * MEAN_NANOS_MAX ? pace : null;
  }
}
