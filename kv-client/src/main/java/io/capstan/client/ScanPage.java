package io.capstan.client;

import java.util.List;
import java.util.Optional;

/**
 * One page of a scan.
 *
 * @param rows the rows in scan order; only the last page can be empty
 * @param last whether the scan has reached its limit or the end of the range
 * @param next the position from which to resume after this page, or empty if there are no more rows
 * @param receipts the receipts of the shard requests made for this page, if requested
 */
public record ScanPage(
    List<Row> rows, boolean last, Optional<ScanPosition> next, List<Receipt> receipts) {
  public ScanPage {
    rows = List.copyOf(rows);
    receipts = List.copyOf(receipts);
  }
}
