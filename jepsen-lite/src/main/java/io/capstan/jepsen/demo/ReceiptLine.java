package io.capstan.jepsen.demo;

import io.capstan.v1.Receipt;
import java.time.Duration;
import java.util.stream.Collectors;

/** A one-line summary of a receipt: which node responded, and on what basis. */
final class ReceiptLine {
  private ReceiptLine() {}

  static String of(Receipt receipt, DemoRequest request) {
    String node = receipt.getServedBy();
    return switch (receipt.getPath()) {
      case PATH_LOG -> "committed by leader " + node + " in term " + receipt.getTerm();
      case PATH_TERM_CHECK ->
          (receipt.getByLeader() ? "from leader " : "from follower ")
              + node
              + ", confirmed by "
              + peers(receipt);
      case PATH_LOCAL -> "from " + node + ", " + bound(receipt);
      case PATH_QUORUM ->
          (request.isPut() ? "stored on " : "from ")
              + String.join(" ", receipt.getReplicasList())
              + hints(receipt);
      default -> "via " + node;
    };
  }

  private static String peers(Receipt receipt) {
    return receipt.getReplicasList().stream()
        .filter(replica -> !replica.equals(receipt.getServedBy()))
        .collect(Collectors.joining(" "));
  }

  private static String bound(Receipt receipt) {
    return receipt.hasStalenessBoundMillis()
        ? "at most " + Text.of(Duration.ofMillis(receipt.getStalenessBoundMillis())) + " stale"
        : "staleness unknown";
  }

  private static String hints(Receipt receipt) {
    return receipt.getHintedCount() == 0
        ? ""
        : ", hint for " + String.join(" ", receipt.getHintedList());
  }
}
