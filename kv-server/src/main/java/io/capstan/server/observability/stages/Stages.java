package io.capstan.server.observability.stages;

import io.capstan.runtime.Ticker;
import io.capstan.v1.StageTime.Stage;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The waits of one request, or of the operations of a pack that are served together.
 *
 * <p>Waits may be nested or parallel. Each instant belongs to the open wait that ends first,
 * because that wait's end lets the request continue. Time outside all waits is the request's own.
 *
 * <p>Any thread may use an instance. There is no lock, so one of two waits that begin at the same
 * moment may be lost, which only makes the breakdown less exact.
 */
public final class Stages {
  /** The instance that records nothing. */
  public static final Stages NONE = new Stages(() -> 0, 0, false);

  private static final int INTERVALS_MAX = 128;
  private static final long OPEN = Long.MAX_VALUE;
  private static final Interval UNRECORDED = NONE.new Interval(Wait.QUEUE, 0, null);

  private final Ticker ticker;
  private final long startNanos;
  private final boolean writes;
  private @Nullable Interval latest;

  /**
   * Begins a request. The own time of a read counts as READ. That of a write counts as QUEUE, and
   * as RESPONSE after its last wait.
   */
  public Stages(Ticker ticker, long startNanos, boolean writes) {
    this.ticker = ticker;
    this.startNanos = startNanos;
    this.writes = writes;
  }

  /** One wait. Its times are relative to the start of the request. */
  public final class Interval {
    private final Wait wait;
    private final long start;
    private final @Nullable Interval previous;
    private final int number;
    private volatile long end = OPEN;

    private Interval(Wait wait, long start, @Nullable Interval previous) {
      this.wait = wait;
      this.start = start;
      this.previous = previous;
      this.number = previous == null ? 1 : previous.number + 1;
    }

    private boolean isOpenAt(long time) {
      return start <= time && time < end;
    }

    private boolean isPeerAfter(long time) {
      return wait instanceof Wait.Peer && end > time;
    }

    public void end() {
      endAt(ticker.nanos());
    }

    public void endAt(long nowNanos) {
      if (isOn()) {
        end = nowNanos - startNanos;
      }
    }

    /** Ends a wait that took {@code nanos}, after which the request has queued for a thread. */
    public void endAfter(long nanos) {
      if (isOn()) {
        long now = ticker.nanos();
        long ended = Math.min(now, startNanos + start + nanos);
        endAt(ended);
        begin(Wait.QUEUE, ended).endAt(now);
      }
    }
  }

  /** Returns false for {@link #NONE}. */
  public boolean isOn() {
    return !equals(NONE);
  }

  /** Begins a wait. If it is never ended, it lasts until the end of the request. */
  public Interval begin(Wait wait) {
    return begin(wait, ticker.nanos());
  }

  /** Like {@link #begin(Wait)}, for a caller that has just read the ticker. */
  public Interval begin(Wait wait, long nowNanos) {
    Interval previous = latest;
    if (!isOn() || (previous != null && previous.number == INTERVALS_MAX)) {
      return UNRECORDED;
    }
    Interval interval = new Interval(wait, nowNanos - startNanos, previous);
    latest = interval;
    return interval;
  }

  /** Waits from now until the work completes, and only then completes the returned stage. */
  public <T> CompletionStage<T> during(Wait wait, CompletionStage<T> work) {
    if (!isOn()) {
      return work;
    }
    Interval interval = begin(wait);
    return work.whenComplete((result, failure) -> interval.end());
  }

  /** Divides the time from a request's arrival to its end, without knowing its outcome. */
  public Breakdown breakdown(long arrivedNanos, long endNanos) {
    return breakdown(arrivedNanos, endNanos, false);
  }

  /**
   * Divides the time from a request's arrival to its end.
   *
   * @param succeeded true if the request did not need the peers that had not answered by its end
   */
  public Breakdown breakdown(long arrivedNanos, long endNanos, boolean succeeded) {
    Breakdown all = new Breakdown();
    all.add(Stage.STAGE_ADMISSION, startNanos - arrivedNanos, "");
    Interval last = latest;
    long total = endNanos - startNanos;
    for (long at = 0; at < total; ) {
      Interval first = firstToEnd(last, at, total);
      long until = Math.min(nextStart(last, at, total), first == null ? total : first.end);
      until = Math.max(until, at + 1); // the wait may have ended meanwhile
      boolean isTail = at > 0 && until == total;
      if (first == null || (succeeded && isTail && first.isPeerAfter(total))) {
        all.add(ownStage(isTail), until - at, "");
      } else if (first.wait instanceof Wait.Peer) {
        all.add(Stage.STAGE_REPLICATION, until - at, slowestPeers(last, at, total));
      } else {
        first.wait.explain(startNanos + at, startNanos + until, all);
      }
      at = until;
    }
    return all;
  }

  /** Returns the open wait that ends first. In a tie, it is the inner one, which began last. */
  private static @Nullable Interval firstToEnd(@Nullable Interval last, long at, long total) {
    Interval first = null;
    for (Interval each = last; each != null; each = each.previous) {
      if (each.isOpenAt(at) && (first == null || (each.end <= total && each.end < first.end))) {
        first = each;
      }
    }
    return first;
  }

  private static long nextStart(@Nullable Interval last, long at, long total) {
    long next = total;
    for (Interval each = last; each != null; each = each.previous) {
      next = each.start > at ? Math.min(next, each.start) : next;
    }
    return next;
  }

  private Stage ownStage(boolean afterWaits) {
    if (!writes) {
      return Stage.STAGE_READ;
    }
    return afterWaits ? Stage.STAGE_RESPONSE : Stage.STAGE_QUEUE;
  }

  /** Returns the awaited peer that answered last, or all awaited peers if none answered. */
  private static String slowestPeers(@Nullable Interval last, long at, long total) {
    Set<String> silent = new TreeSet<>();
    String slowest = null;
    long latestEnd = 0;
    for (Interval each = last; each != null; each = each.previous) {
      if (each.isOpenAt(at) && each.wait instanceof Wait.Peer peer) {
        if (each.end > total) {
          silent.add(peer.node());
        } else if (each.end > latestEnd) {
          slowest = peer.node();
          latestEnd = each.end;
        }
      }
    }
    return slowest != null ? slowest : String.join(", ", silent);
  }
}
