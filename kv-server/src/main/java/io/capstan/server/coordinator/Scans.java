package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.ScanOrder;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;

/**
 * Helpers that treat forward and reverse scans, which are distinct operation kinds, uniformly.
 * Stateless.
 */
public final class Scans {
  private Scans() {}

  /** Returns true if the operation is a forward or reverse scan. */
  public static boolean isScan(Operation operation) {
    return operation.hasScan() || operation.hasReverseScan();
  }

  static Scan of(Operation operation) {
    return operation.hasReverseScan() ? operation.getReverseScan() : operation.getScan();
  }

  static ScanOrder order(Operation operation) {
    return operation.hasReverseScan() ? ScanOrder.REVERSE : ScanOrder.FORWARD;
  }

  static Outcome outcome(ScanResult page, ScanOrder order) {
    Outcome.Builder outcome = Outcome.newBuilder();
    return order == ScanOrder.FORWARD
        ? outcome.setScan(page).build()
        : outcome.setReverseScan(page).build();
  }

  /**
   * Returns the cursor for the next page: its inclusive start, or its exclusive end in a reverse
   * scan.
   *
   * @param first the first key of the next page
   */
  static ByteString next(ByteString first, ScanOrder order) {
    return order == ScanOrder.FORWARD
        ? first
        : ByteString.copyFrom(RowKey.successor(first.toByteArray()));
  }
}
