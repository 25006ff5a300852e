package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.EmptyRecord;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.LeaseRecord;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.Lease;
import java.util.List;

/**
 * Lease grants, renewals and expiry, measured in lease time (Gray and Cheriton, <em>Leases</em>,
 * 1989). Confined to the apply thread.
 *
 * <p>The rows of a lease are deleted in one revision, unless they exceed the row limit of the write
 * that granted it. In that case later entries delete the rest, and the lease is unusable in the
 * meantime.
 */
final class Leases {
  /** The fixed budget cost of removing a lease, in rows. */
  private static final int COST = 10;

  private final Records.Writable records;
  private final HistoryHead.Builder head;
  private final Revisions revisions;
  private final long timeMillis;
  private int expired;

  Leases(Records.Writable records, HistoryHead.Builder head, Revisions revisions, long timeMillis) {
    this.records = records;
    this.head = head;
    this.revisions = revisions;
    this.timeMillis = timeMillis;
  }

  /** Grants a lease, under {@code freshId} (unique to this command) if the request names no id. */
  Lease grant(Lease wanted, long freshId, boolean large) {
    long id = wanted.getId() == 0 ? freshId : wanted.getId();
    while (records.get(HistoryKeys.lease(id), LeaseRecord.parser()) != null) {
      if (wanted.getId() != 0) {
        throw CapstanException.of(
            Failure.LEASE_EXISTS, "lease " + Long.toHexString(id) + " exists; choose another id");
      }
      id++;
    }
    return store(
        id,
        LeaseRecord.newBuilder().setTtlMillis(wanted.getTtlMillis()).setLarge(large).build(),
        timeMillis + wanted.getTtlMillis());
  }

  Lease keepAlive(long id) {
    LeaseRecord lease = requireLive(id);
    records.delete(HistoryKeys.leaseEnd(lease.getEndMillis(), id));
    return store(id, lease, timeMillis + lease.getTtlMillis());
  }

  void revoke(long id, Budget budget, History.LatestValues latest) {
    LeaseRecord lease = requireLive(id);
    Removed removed = remove(id, lease, budget, latest);
    if (removed == Removed.NOTHING) {
      throw Budget.usedUp();
    }
    if (removed == Removed.SOME) {
      records.delete(HistoryKeys.leaseEnd(lease.getEndMillis(), id));
      var unused = store(id, lease, timeMillis);
    }
  }

  /** Returns the lease, or throws LEASE_UNKNOWN if it has ended, even if its rows still exist. */
  LeaseRecord requireLive(long id) {
    LeaseRecord lease = records.get(HistoryKeys.lease(id), LeaseRecord.parser());
    if (lease == null || lease.getEndMillis() <= timeMillis) {
      throw LeaseReads.unknown(id);
    }
    return lease;
  }

  /** Removes expired leases and records the time of the next expiry. */
  void expire(Budget budget, History.LatestValues latest) {
    ByteString from = HistoryKeys.leaseEnd(head.getLeasesDueMillis(), 0);
    head.setLeasesDueMillis(0);
    for (Keyed<EmptyRecord> end :
        records.scan(from, HistoryKeys.LEASE_ENDS_END, COST, EmptyRecord.parser())) {
      long id = HistoryKeys.leaseOf(end.key());
      LeaseRecord lease = records.get(HistoryKeys.lease(id), LeaseRecord.parser());
      if (lease == null) {
        throw new IllegalStateException("lease " + id + " has an expiry time but no record");
      }
      if (lease.getEndMillis() > timeMillis || remove(id, lease, budget, latest) != Removed.ALL) {
        head.setLeasesDueMillis(lease.getEndMillis());
        return;
      }
      expired++;
    }
  }

  /** Returns the number of leases that {@link #expire} has removed. */
  int expired() {
    return expired;
  }

  private enum Removed {
    NOTHING,
    SOME,
    ALL
  }

  /** Removes a lease and its rows, as far as the budget and the row limit allow. */
  private Removed remove(long id, LeaseRecord lease, Budget budget, History.LatestValues latest) {
    if (budget.isSealed()) {
      return Removed.NOTHING;
    }
    Extent extent = extent(id, lease.getLarge());
    HistoryView view = revisions.view();
    Iterable<Edit> deletions = Sequences.map(keys(id), key -> Edit.delete(key, view.latest(key)));
    if (lease.getLarge() && extent.rows() > Limits.TRANSACTION_ROWS_MAX) {
      revisions.add(List.of(new Edits.Bulk(extent.keys(), deletions)), latest);
    } else if (budget.take(extent.rows() + COST)) {
      revisions.add(Sequences.first(deletions, extent.keys()), latest);
    } else {
      return Removed.NOTHING;
    }
    if (!extent.complete()) {
      return Removed.SOME;
    }
    records.delete(HistoryKeys.lease(id));
    records.delete(HistoryKeys.leaseEnd(lease.getEndMillis(), id));
    return Removed.ALL;
  }

  /**
   * The number of a lease's first keys, their cost in rows, and whether the lease has no others.
   */
  private record Extent(int keys, int rows, boolean complete) {}

  private Extent extent(long id, boolean large) {
    int bytes = 0;
    int keys = 0;
    int rows = 0;
    for (ByteString key : keys(id)) {
      if (large ? bytes >= Limits.LARGE_RANGE_BYTES_MAX : rows >= Limits.TRANSACTION_ROWS_MAX) {
        return new Extent(keys, rows, false);
      }
      keys++;
      bytes += Budget.bytesOf(key);
      rows += Budget.rowsOf(key);
    }
    return new Extent(keys, rows, true);
  }

  private Iterable<ByteString> keys(long id) {
    return LeaseReads.keys(records, id, ByteString.EMPTY);
  }

  private Lease store(long id, LeaseRecord lease, long endMillis) {
    records.put(HistoryKeys.lease(id), lease.toBuilder().setEndMillis(endMillis).build());
    records.put(HistoryKeys.leaseEnd(endMillis, id), EmptyRecord.getDefaultInstance());
    long due = head.getLeasesDueMillis();
    head.setLeasesDueMillis(due == 0 ? endMillis : Math.min(due, endMillis));
    return Lease.newBuilder().setId(id).setTtlMillis(lease.getTtlMillis()).build();
  }
}
