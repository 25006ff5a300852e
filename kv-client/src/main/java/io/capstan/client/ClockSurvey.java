package io.capstan.client;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One measurement of how far the nodes' clocks are ahead of a local one (Cristian's algorithm). It
 * takes the median of a majority, so that one wrong or silent node does not matter. Thread-safe.
 */
final class ClockSurvey {
  /** Readings per node. The first may include the time to connect. */
  private static final int SAMPLES = 3;

  private final LongSupplier localMillis;
  private final int nodes;
  private final CompletableFuture<OptionalLong> result = new CompletableFuture<>();

  // Guarded by this.
  private final List<Long> offsets = new ArrayList<>();
  private int finished;
  private boolean anyResponded;

  /** A node's wall clock. */
  interface NodeClock {
    /** Returns milliseconds since the epoch, or empty if the node does not report its time. */
    CompletableFuture<OptionalLong> read();
  }

  private ClockSurvey(LongSupplier localMillis, int nodes) {
    this.localMillis = localMillis;
    this.nodes = nodes;
  }

  /**
   * Returns the offset in milliseconds, or empty if no node reports its time. Fails with
   * UNAVAILABLE if no node responds.
   */
  static CompletableFuture<OptionalLong> offset(List<NodeClock> clocks, LongSupplier localMillis) {
    ClockSurvey survey = new ClockSurvey(localMillis, clocks.size());
    for (NodeClock clock : clocks) {
      Futures.onCompletion(
          survey.sample(clock, SAMPLES, Long.MIN_VALUE, Long.MAX_VALUE),
          (offset, failure) -> survey.finish(offset));
    }
    return survey.result;
  }

  /**
   * Narrows the bounds of one node's offset. The result is 0 if they allow it, and otherwise the
   * lower bound, with which no row expires early.
   */
  private CompletableFuture<OptionalLong> sample(
      NodeClock clock, int left, long lower, long upper) {
    if (left == 0) {
      return CompletableFuture.completedFuture(
          OptionalLong.of(lower <= 0 && upper >= 0 ? 0 : lower));
    }
    long sent = localMillis.getAsLong();
    return CompletableFuture.completedFuture(clock)
        .thenCompose(NodeClock::read)
        .thenCompose(time ->
            time.isEmpty()
                ? CompletableFuture.completedFuture(time)
                // Both clocks round down, so a difference can be 1 ms too high.
                : sample(
                    clock,
                    left - 1,
                    Math.max(lower, time.getAsLong() - localMillis.getAsLong() - 1),
                    Math.min(upper, time.getAsLong() - sent)));
  }

  /** Records a node's offset, which is null if the node did not respond. */
  private void finish(@Nullable OptionalLong offset) {
    OptionalLong median;
    synchronized (this) {
      if (offset != null) {
        anyResponded = true;
        offset.ifPresent(offsets::add);
      }
      if (++finished < nodes && offsets.size() <= nodes / 2) {
        return;
      }
      median = anyResponded ? median(offsets) : null;
    }
    if (median == null) {
      result.completeExceptionally(unanswered());
    } else {
      result.complete(median);
    }
  }

  /** Returns the median. The local clock breaks a tie. */
  private static OptionalLong median(List<Long> offsets) {
    if (offsets.isEmpty()) {
      return OptionalLong.empty();
    }
    List<Long> votes = new ArrayList<>(offsets);
    if (votes.size() % 2 == 0) {
      votes.add(0L);
    }
    Collections.sort(votes);
    return OptionalLong.of(votes.get(votes.size() / 2));
  }

  static CapstanException unanswered() {
    return CapstanException.of(
        Failure.UNAVAILABLE, "no node answered a request for its time; see kv admin node list");
  }
}
