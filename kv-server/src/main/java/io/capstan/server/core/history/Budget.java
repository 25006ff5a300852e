package io.capstan.server.core.history;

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
  private int left = 2 * Limits.TRANSACTION_ROWS_MAX;
  private int ofCommand;

  /** For a new entry. */
  public Budget() {}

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
    if (rows > left) {
      throw CapstanException.of(
          Failure.OVERLOADED, "other requests compare or delete many rows at this moment");
    }
    left -= rows;
  }

  /** How many rows a step may take of work that can go on later. */
  int offer() {
    return Math.min(left, Limits.TRANSACTION_ROWS_MAX);
  }

  /** Counts rows of such a step. */
  void taken(int rows) {
    left = Math.max(0, left - rows);
  }
}
