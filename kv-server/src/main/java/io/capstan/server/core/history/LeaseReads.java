package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.EmptyRecord;
import io.capstan.log.v1.LeaseRecord;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Lease;
import java.util.List;

/** Reads of a history's leases. An expired lease remains visible until a log entry removes it. */
public final class LeaseReads {
  private static final int PAGE = Limits.SCAN_ROWS_MAX;

  private LeaseReads() {}

  /** Returns one lease and, on request, a page of its keys. May throw LEASE_UNKNOWN. */
  public static HistoryResult.OneLease one(
      HistoryView view, HistoryRead.OneLease request, long nowMillis) {
    long id = request.getId();
    LeaseRecord lease = view.records().get(HistoryKeys.lease(id), LeaseRecord.parser());
    if (lease == null) {
      throw unknown(id);
    }
    var result = HistoryResult.OneLease.newBuilder().setLease(toLease(id, lease, nowMillis));
    List<ByteString> keys =
        request.getWantKeys()
            ? Sequences.first(keys(view.records(), id, request.getStart()), PAGE + 1)
            : List.of();
    return keys.size() > PAGE
        ? result.addAllKeys(keys.subList(0, PAGE)).setNext(keys.get(PAGE)).build()
        : result.addAllKeys(keys).build();
  }

  public static HistoryResult.Leases all(
      HistoryView view, HistoryRead.Leases request, long nowMillis) {
    HistoryResult.Leases.Builder page = HistoryResult.Leases.newBuilder();
    ByteString from = HistoryKeys.lease(request.getStart());
    for (Keyed<LeaseRecord> lease :
        view.records().scan(from, HistoryKeys.LEASES_END, PAGE + 1, LeaseRecord.parser())) {
      long id = HistoryKeys.leaseOf(lease.key());
      if (page.getLeasesCount() == PAGE) {
        return page.setNext(id).build();
      }
      page.addLeases(toLease(id, lease.value(), nowMillis));
    }
    return page.build();
  }

  /** Returns the keys attached to a lease, beginning at {@code start}. */
  static Iterable<ByteString> keys(Records records, long id, ByteString start) {
    return Sequences.map(
        records.scan(
            HistoryKeys.leased(id, start),
            HistoryKeys.leasedEnd(id),
            PAGE + 1,
            EmptyRecord.parser()),
        leased -> HistoryKeys.keyOfLeased(leased.key()));
  }

  static CapstanException unknown(long id) {
    return CapstanException.of(
        Failure.LEASE_UNKNOWN,
        "lease " + Long.toHexString(id) + " has ended, or was not granted in this shard");
  }

  private static Lease toLease(long id, LeaseRecord lease, long nowMillis) {
    long left = Math.max(0, Math.min(lease.getTtlMillis(), lease.getEndMillis() - nowMillis));
    return Lease.newBuilder()
        .setId(id)
        .setTtlMillis(lease.getTtlMillis())
        .setLeftMillis(left)
        .build();
  }
}
