package io.capstan.server.coordinator.request;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.ring.KeyRanges;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.ScanOrder;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;

/**
 * Functions that treat scans in both directions and queries, which are distinct kinds, uniformly.
 */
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

  /** Returns the number of rows in a full page with the given {@code limit} field. */
  public static int rowsMax(int limit) {
    return limit == 0 ? Limits.SCAN_ROWS_MAX : limit;
  }

  /** Returns the size of a row that counts against the limit of a merged page. */
  public static int bytes(ScanResult.RowOrBuilder row) {
    return row.getKey().size() + row.getValue().size() + row.getPosition().size();
  }

  /**
   * Returns the value by which a row is ordered: its position in a query, and otherwise its key.
   */
  public static ByteString sortKey(ScanResult.Row row) {
    return row.getPosition().isEmpty() ? row.getKey() : row.getPosition();
  }

  /** Returns the transaction that reads the page of a scan or query from a snapshot. */
  public static Transact.Builder asTransaction(Operation read) {
    return read.hasQuery()
        ? SnapshotRequests.query(read.getQuery())
        : SnapshotRequests.scan(of(read).toBuilder().clearShard().build(), read.hasReverseScan());
  }

  /** Returns a page as the outcome of a scan or query. */
  public static Outcome outcome(ScanResult page, Operation read) {
    return read.hasQuery()
        ? Outcome.newBuilder().setQuery(page).build()
        : outcome(page, order(read));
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
