package io.capstan.crdt;

import io.capstan.error.Failure;
import io.capstan.v1.CrdtUpdate;
import java.time.Duration;

/**
 * One writer's total for a counter. Replicas fold a total once its lease has ended, so the writer
 * must start over under a new identity before then. Not thread-safe; one write may be in flight.
 */
public final class LeasedTotal {
  private static final long MARGIN_MILLIS_MAX = 60_000;

  /** A lease that ends later than this comes from a clock that has since been corrected. */
  private static final long AHEAD_MILLIS_MAX = Duration.ofHours(2).toMillis();

  private final long writer = EntryIds.newIdentity();
  private long sequence;
  private long value;
  private boolean isUncertain;

  /** The end of a lease that replicas have if they have this total at all, or 0 for a new total. */
  private long leaseUntilMillis;

  private long requestedUntilMillis;
  private long usableUntilMillis;

  /** After this time, the rest of the lease is reserved for settling an unknown outcome. */
  private long renewableUntilMillis;

  public long value() {
    return value;
  }

  /** Returns true if the last write had an unknown outcome. */
  public boolean isUncertain() {
    return isUncertain;
  }

  /** Returns true if the total has been written, and enough of its lease is left for a write. */
  public boolean isLeased(long nowMillis) {
    return nowMillis < usableUntilMillis;
  }

  /** Returns false if the next addition needs a new total. */
  public boolean canContinue(long nowMillis) {
    return isLeased(nowMillis)
        && (isUncertain || nowMillis < renewableUntilMillis)
        && requestedUntilMillis - nowMillis <= AHEAD_MILLIS_MAX;
  }

  /** Returns the update that sets the total to {@code sum} and renews its lease. */
  public CrdtUpdate.Contribute next(long sum, long nowMillis, Duration lease) {
    return CrdtUpdate.Contribute.newBuilder()
        .setWriter(writer)
        .setSequence(++sequence)
        .setTotal(sum)
        .setLeaseUntilMillis(Math.max(requestedUntilMillis, nowMillis + lease.toMillis()))
        .setPreviousLeaseUntilMillis(leaseUntilMillis)
        .build();
  }

  /**
   * Records an update that may have taken effect, and that the next one must therefore include.
   *
   * @param settled whether a majority of the replicas is known to have the update durably
   */
  public void sent(
      CrdtUpdate.Contribute update, Duration lease, boolean acknowledged, boolean settled) {
    long until = update.getLeaseUntilMillis();
    value = update.getTotal();
    isUncertain = !acknowledged;
    requestedUntilMillis = until;
    // A renewal that replicas may lose would let them fold a total that is still in use.
    if (settled || leaseUntilMillis == 0) {
      leaseUntilMillis = until;
      renewableUntilMillis = until - lease.toMillis() / 2;
      usableUntilMillis = until - Math.min(MARGIN_MILLIS_MAX, lease.toMillis() / 4);
    }
  }

  /** Records that an update was refused. */
  public void refused(Failure failure) {
    if (failure == Failure.STAMP_TOO_OLD && !isUncertain) {
      usableUntilMillis = 0;
    }
  }
}
