package io.capstan.client.routing;

import io.capstan.runtime.Ticker;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A failure detector for one node, based only on this client's own requests, because a node that
 * accepts connections and answers pings may still serve nothing.
 *
 * <p>After {@value #FAILURES_TO_AVOID} consecutive attempts without a response, the node is avoided
 * for a period that doubles each time, up to {@value #AVOID_MILLIS_MAX} ms. Any response resets
 * this. An avoided node is still tried if no other node is left.
 *
 * <p>Thread-safe. The state is an immutable record in a volatile field, and a race loses at most
 * one count.
 */
public final class NodeHealth {
  static final int FAILURES_TO_AVOID = 3;
  private static final long AVOID_MILLIS_MIN = 250;
  private static final long AVOID_MILLIS_MAX = 4_000;

  private final Ticker ticker;
  private final Consumer<Boolean> listener;
  private volatile @Nullable Trouble trouble;
  private volatile boolean reportedDown;

  NodeHealth(Ticker ticker, Consumer<Boolean> listener) {
    this.ticker = ticker;
    this.listener = listener;
  }

  /**
   * The failures since the node's last response.
   *
   * @param failures the number of consecutive failures
   * @param rounds how many times the node has been avoided
   * @param untilNanos the ticker time at which avoidance ends; unused while {@code rounds} is 0
   */
  private record Trouble(int failures, int rounds, long untilNanos) {}

  public void answered() {
    if (trouble != null || reportedDown) {
      trouble = null;
      notifyListener(true);
    }
  }

  /** Records an attempt that got no response. */
  public void failed() {
    long now = ticker.nanos();
    Trouble before = trouble;
    if (before == null) {
      trouble = new Trouble(1, 0, now);
    } else if (before.rounds == 0 && before.failures + 1 < FAILURES_TO_AVOID) {
      trouble = new Trouble(before.failures + 1, 0, now);
    } else if (before.rounds == 0 || now - before.untilNanos >= 0) {
      long millis = Math.min(AVOID_MILLIS_MAX, AVOID_MILLIS_MIN << Math.min(before.rounds, 4));
      trouble =
          new Trouble(
              before.failures + 1, before.rounds + 1, now + TimeUnit.MILLISECONDS.toNanos(millis));
      notifyListener(false);
    }
  }

  /**
   * Reports each state change once, in order. If a response races with a failure, the next response
   * reports the recovery.
   */
  private synchronized void notifyListener(boolean responding) {
    if (reportedDown == responding) {
      reportedDown = !responding;
      listener.accept(responding);
    }
  }

  /** Returns whether other nodes should be tried first. */
  public boolean isAvoided() {
    Trouble now = trouble;
    return now != null && now.rounds > 0 && ticker.nanos() - now.untilNanos < 0;
  }
}
