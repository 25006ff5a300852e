package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;

/**
 * The number of rows that the transactions and lease removals of one log entry may still compare or
 * delete. The limit exists because an entry is applied in memory and delays the next one. Confined
 * to the apply thread.
 */
public final class Budget {
  /** The key bytes that count as one extra row, because a change stores its key several times. */
  private static final int KEY_BYTES = 128;

  /** The cost of a row in a large write, apart from its key. */
  static final int ROW_BYTES = 40;

  private int remaining = 2 * Limits.TRANSACTION_ROWS_MAX;
  private int remainingLarge = Limits.LARGE_RANGE_BYTES_MAX;
  private int spentByCommand;
  private boolean sealed;

  public Budget() {}

  static int rowsOf(ByteString key) {
    return 1 + key.size() / KEY_BYTES;
  }

  /** Returns the cost of a row in a large write. */
  static int bytesOf(ByteString key) {
    return ROW_BYTES + key.size();
  }

  void beginCommand() {
    spentByCommand = 0;
  }

  /**
   * Charges rows to the current transaction.
   *
   * @throws CapstanException LIMIT_EXCEEDED, or OVERLOADED if the transaction may fit into another
   *     entry
   */
  void spend(int rows) {
    spentByCommand += rows;
    Limits.checkTransactionRows(spentByCommand);
    if (!take(rows)) {
      throw usedUp();
    }
  }

  /** Like {@link #spend}, for the bytes that a large transaction examines without holding them. */
  void spendLarge(int bytes) {
    spentByCommand += bytes;
    Limits.checkLargeRanges(spentByCommand);
    if (bytes > remainingLarge) {
      throw usedUp();
    }
    remainingLarge -= bytes;
  }

  /** Ends the entry's access to rows, because reads would not see a bulk deletion. */
  void seal() {
    sealed = true;
  }

  boolean isSealed() {
    return sealed;
  }

  /** Charges rows for deferrable work. Returns false, and charges nothing, if they do not fit. */
  boolean take(int rows) {
    boolean fits = !sealed && rows <= remaining;
    remaining -= fits ? rows : 0;
    return fits;
  }

  static CapstanException usedUp() {
    return CapstanException.of(
        Failure.OVERLOADED, "concurrent requests are comparing or deleting too many rows");
  }
}
