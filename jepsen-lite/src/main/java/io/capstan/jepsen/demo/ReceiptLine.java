package io.capstan.jepsen.demo;

import io.capstan.v1.Receipt;

/** A one-line summary of a receipt: which node responded, and on what basis. */
final class ReceiptLine {
  private ReceiptLine() {}

  static String of(Receipt receipt, DemoRequest request) {
    return switch (receipt.getPath()) {
      case PATH_LOG -> by(receipt) + ": log entry in term " + receipt.getTerm();
      case PATH_TERM_CHECK -> by(receipt) + ": leadership confirmed by " + replicas(receipt);
      case PATH_LOCAL -> by(receipt) + ": local read, " + bound(receipt) + waited(receipt);
      case PATH_QUORUM ->
          receipt.getServedBy()
              + (request.isPut() ? ": stored by " : ": read from ")
              + replicas(receipt)
              + ", "
              + receipt.getReplicasNeeded()
              + " needed"
              + hints(receipt);
      default -> by(receipt);
    };
  }

  private static String by(Receipt receipt) {
    return receipt.getServedBy() + (receipt.getByLeader() ? " (leader)" : " (follower)");
  }

  private static String replicas(Receipt receipt) {
    return String.join(" ", receipt.getReplicasList());
  }

  private static String bound(Receipt receipt) {
    return receipt.hasStalenessBoundMillis()
        ? "at most %,d ms stale".formatted(receipt.getStalenessBoundMillis())
        : "staleness unknown";
  }

  /** Describes the time spent waiting to apply the log entries that the session has seen. */
  private static String waited(Receipt receipt) {
    long millis = receipt.getWaitedMicros() / 1_000;
    return millis == 0 ? "" : ", waited %,d ms to catch up".formatted(millis);
  }

  private static String hints(Receipt receipt) {
    return receipt.getHintedCount() == 0
        ? ""
        : ", hint stored for " + String.join(" ", receipt.getHintedList());
  }
}
