package io.capstan.jepsen.demo;

import io.capstan.v1.Receipt;
import java.util.Optional;

/** Follows the leader that receipts name, to report its changes. Confined to one thread. */
final class LeaderChanges {
  private String leader;
  private long term;

  LeaderChanges(String leader) {
    this.leader = leader;
  }

  /** Returns a sentence if the receipt shows a new leader. An isolated old leader is ignored. */
  Optional<String> after(Receipt receipt) {
    if (!receipt.getByLeader() || receipt.getTerm() <= term) {
      return Optional.empty();
    }
    String before = leader;
    leader = receipt.getServedBy();
    term = receipt.getTerm();
    return leader.equals(before)
        ? Optional.empty()
        : Optional.of("The leadership has moved from %s to %s.".formatted(before, leader));
  }
}
