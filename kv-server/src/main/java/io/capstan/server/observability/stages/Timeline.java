package io.capstan.server.observability.stages;

import io.capstan.v1.StageTime.Stage;
import java.util.Arrays;

/**
 * The recent periods of something that many requests wait for together, such as a log. The requests
 * need no timestamps of their own, because a slow one looks up its time here. Not thread-safe.
 */
public final class Timeline {
  /** The stage of a period in which nothing is in flight. */
  public static final Stage IDLE = Stage.STAGE_UNSPECIFIED;

  private final long[] starts;
  private final Stage[] stages;
  private final String[] parties;
  private int current;
  private int size;

  /** Creates an idle timeline that remembers the given number of periods. */
  public Timeline(int capacity) {
    starts = new long[capacity];
    stages = new Stage[capacity];
    parties = new String[capacity];
    Arrays.fill(stages, IDLE);
  }

  public Stage stage() {
    return stages[current];
  }

  /** Ends the current period, and begins another. */
  public void enter(Stage stage, String waitedFor, long nowNanos) {
    current = (current + 1) % starts.length;
    size = Math.min(size + 1, starts.length);
    starts[current] = nowNanos;
    stages[current] = stage;
    parties[current] = waitedFor;
  }

  /** Corrects the party that the current period waits for. */
  public void rename(String waitedFor) {
    parties[current] = waitedFor;
  }

  /** Implements {@link Wait#explain}. Idle and forgotten periods are left to {@code otherwise}. */
  public void explain(long fromNanos, long toNanos, Breakdown into, Wait otherwise) {
    long end = toNanos;
    for (int age = 0; age < size && end - fromNanos > 0; age++) {
      int period = Math.floorMod(current - age, starts.length);
      long start = starts[period] - fromNanos > 0 ? starts[period] : fromNanos;
      if (end - start <= 0) {
        continue;
      }
      if (stages[period] == IDLE) {
        otherwise.explain(start, end, into);
      } else {
        into.add(stages[period], end - start, parties[period]);
      }
      end = start;
    }
    if (end - fromNanos > 0) {
      otherwise.explain(fromNanos, end, into);
    }
  }
}
