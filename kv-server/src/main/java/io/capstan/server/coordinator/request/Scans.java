package io.capstan.server.coordinator.request;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.ScanOrder;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;

/** Helpers that treat forward and reverse scans, which are distinct operation kinds, uniformly. */
public final class Scans {
  private Scans() {}

  public static boolean isScan(Operation operation) {
    return operation.hasScan() || operation.hasReverseScan();
  }

  /** Returns true for a scan or a query, which read all rows of their slices that match. */
  public static boolean readsPage(Operation operation) {
    return isScan(operation) || operation.hasQuery();
  }

  public static Scan of(Operation operation) {
    return operation.hasReverseScan() ? operation.getReverseScan() : operation.getScan();
  }

  public static KeyRange keys(Scan scan) {
    return KeyRanges.of(scan.getPrefix(), scan.getStart(), scan.getEnd());
  }

  public static ScanOrder order(Operation operation) {
    return operation.hasReverseScan() ? ScanOrder.REVERSE : ScanOrder.FORWARD;
  }

  /** Returns the page of a scan or query. */
  public static ScanResult page(Outcome outcome) {
    if (outcome.hasQuery()) {
      return outcome.getQuery();
    }
    return outcome.hasReverseScan() ? outcome.getReverseScan() : outcome.getScan();
  }

  public static Outcome outcome(ScanResult page, ScanOrder order) {
    Outcome.Builder outcome = Outcome.newBuilder();
    return order == ScanOrder.FORWARD
        ? outcome.setScan(page).build()
        : outcome.setReverseScan(page).build();
  }

  /** Converts the next page's first key to a cursor: inclusive, or exclusive in a reverse scan. */
  public static ByteString next(ByteString first, ScanOrder order) {
    return order == ScanOrder.FORWARD
        ? first
        : ByteString.copyFrom(RowKey.successor(first.toByteArray()));
  }
}
