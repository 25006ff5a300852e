package io.capstan.protocol;

import io.capstan.v1.Operation;

/** The STRONG reads for which {@code follower_read} has an effect (protocols/reads.md R31). */
public final class FollowerReads {
  private FollowerReads() {}

  /**
   * Returns true if a follower can serve the operation, provided that its rows are in one shard.
   * Transactions and polls need the leader's lock queue, and reads of leases its clock.
   */
  public static boolean allows(Operation operation) {
    return switch (operation.getKindCase()) {
      case GET -> !operation.getGet().getAwaitWriters();
      case BATCH_GET, SCAN, REVERSE_SCAN -> true;
      case HISTORY_READ ->
          operation.getHistoryRead().hasRange() || operation.getHistoryRead().hasTransaction();
      default -> false;
    };
  }
}
