package io.capstan.jepsen.report;

import io.capstan.jepsen.workload.Guarantee;

/** One-sentence definitions of the guarantees. */
final class Glossary {
  private Glossary() {}

  static String meaning(Guarantee guarantee) {
    return switch (guarantee) {
      case LINEARIZABLE ->
          "Each key behaves as if every operation took effect at one instant between its request"
              + " and its response.";
      case SEQUENTIAL ->
          "A single order of all operations explains every response and preserves each process's"
              + " own order.";
      case STRICT_SERIALIZABLE ->
          "Every transaction takes effect on all its keys at one instant between its request and"
              + " its response.";
      case CONSTANT_TOTAL ->
          "Every read of all accounts shows the same total, and no negative balance.";
      case NO_PHANTOMS ->
          "No row enters or leaves a range between a transaction's read of it and the commit,"
              + " so a limit on the number of rows holds.";
      case READ_COMMITTED ->
          "Reads at weak levels return only values that a transaction committed.";
      case READ_YOUR_WRITES -> "A process always sees its own earlier writes.";
      case MONOTONIC_READS -> "A process never sees an older value than one it has already seen.";
      case MONOTONIC_WRITES -> "The writes of one process take effect in the order it made them.";
      case WRITES_FOLLOW_READS ->
          "A process that sees a write also sees everything that its writer had read before it.";
      case BOUNDED_STALENESS ->
          "No read misses a write that was acknowledged longer ago than the bound.";
      case CONSISTENT_PREFIX ->
          "Of any two reads of a list, one is a prefix of the other: no read sees a gap.";
      case NO_DUPLICATES ->
          "Each operation takes effect at most once, however often its request is sent.";
      case CONVERGENCE -> "After the last fault has healed, all nodes return the same values.";
      case NO_LOST_WRITES ->
          "Every acknowledged write is present at the end, unless a newer write replaced it.";
      case NO_RESURRECTION -> "A deleted row never reappears unless it is written again.";
      case NO_INVENTION -> "Every value that is read was written by some client.";
      case MUTUAL_EXCLUSION ->
          "Each holder of a lock has a higher fencing token than all earlier holders; without"
              + " tokens, no two clients hold it at once.";
      case LEASE_TIME -> "A lease lasts for its TTL after the last renewal, and then expires.";
    };
  }
}
