package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;

/**
 * How many rows of ranges and leases the commands of one log entry may still compare or delete. An
 * entry is applied in memory, and holds up the next one.
 *
 * <p>Thread safety: confined to the apply thread.
 */
public final class Budget {
  /** So many bytes of a key count as one more row: each change has several copies of it. */
  private static final int KEY_BYTES = 128;

  private int left = 2 * Limits.TRANSACTION_ROWS_MAX;
  private int ofCommand;

  /** For a new entry. */
  public Budget() {}

  static int rowsOf(ByteString key) {
    return 1 + key.size() / KEY_BYTES;
  }

  void beginCommand() {
    ofCommand = 0;
  }

  /**
   * Counts rows of a transaction.
   *
   * @throws CapstanException LIMIT_EXCEEDED, or OVERLOADED when it may fit into another entry
   */
  void spend(int rows) {
    ofCommand += rows;
    Limits.checkTransactionRows(ofCommand);
    if (!take(rows)) {
      throw usedUp();
    }
  }

  /** Counts rows of work that can be done later; false: they do not fit, and are not counted. */
  boolean take(int rows) {
    boolean fits = rows <= left;
    left -= fits ? rows : 0;
    return fits;
  }

  static CapstanException usedUp() {
    return CapstanException.of(
        Failure.OVERLOADED, "other requests compare or delete many rows at this moment");
  }
}
