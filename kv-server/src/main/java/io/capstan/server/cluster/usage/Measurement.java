package io.capstan.server.cluster.usage;

import io.capstan.server.storage.Churn;
import io.capstan.v1.SlicesSize;
import java.util.List;

/**
 * The result of a survey, with the conditions under which it began.
 *
 * @param nanos the end by the ticker
 * @param millis the start by the wall clock, by which rows expire
 * @param cost the work that the survey took, in bytes
 */
record Measurement(
    SizeSurvey.Result result,
    List<Holding> holdings,
    Churn churn,
    long nanos,
    long millis,
    long cost) {
  /**
   * The share by which later writes and expiry may have changed a figure that is still reported.
   */
  private static final double DRIFT_MAX = 0.05;

  /** Returns true if no row has been written or has expired since. */
  boolean isUnchanged(Churn now, long nowMillis) {
    return churn.equals(now) && nowMillis < result.firstExpiryMillis();
  }

  /** Returns true if the figures are still close, even if each write has removed a largest row. */
  boolean isClose(Churn now, long nowMillis) {
    boolean hasExpired = nowMillis >= result.firstExpiryMillis();
    if (now.era() != churn.era() || (hasExpired && nowMillis > millis + SizeSurvey.SOON_MILLIS)) {
      return false;
    }
    Figures total = result.total();
    double writes = (double) (now.entries() - churn.entries());
    double bytes = Math.max((double) (now.bytes() - churn.bytes()), writes * result.largestBytes());
    return writes + (hasExpired ? total.expiringRows() : 0) <= DRIFT_MAX * total.rows()
        && bytes + (hasExpired ? total.expiringBytes() : 0) <= DRIFT_MAX * total.bytes();
  }

  /** Returns the sizes, marked as estimates. */
  List<SlicesSize> approximateSizes() {
    return result.sizes().stream().map(size -> size.toBuilder().setSampled(true).build()).toList();
  }
}
