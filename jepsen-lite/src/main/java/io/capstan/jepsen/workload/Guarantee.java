package io.capstan.jepsen.workload;

import java.util.Arrays;
import java.util.Locale;

/** A consistency guarantee that a store may promise. Each gets a separate verdict. */
public enum Guarantee {
  /** Each key's operations have a total order that respects real time (Herlihy and Wing 1990). */
  LINEARIZABLE("linearizable"),
  /** All operations have a total order that respects each process's own order (Lamport 1979). */
  SEQUENTIAL("sequential"),
  /** Transactions have a serial order that respects real time (Papadimitriou 1979). */
  STRICT_SERIALIZABLE("strictly serializable"),
  /** Every read of all accounts shows the same total, and no negative balance. */
  CONSTANT_TOTAL("constant total"),
  /** No row enters or leaves a range between a transaction's read of it and the commit. */
  NO_PHANTOMS("no phantoms"),
  /** Reads at weak levels return only values that a transaction committed. */
  READ_COMMITTED("read committed"),
  READ_YOUR_WRITES("read your writes"),
  MONOTONIC_READS("monotonic reads"),
  MONOTONIC_WRITES("monotonic writes"),
  WRITES_FOLLOW_READS("writes follow reads"),
  /** No read misses a write that was acknowledged more than the bound before it. */
  BOUNDED_STALENESS("staleness in bound"),
  /** All reads of a list are prefixes of one another. */
  CONSISTENT_PREFIX("consistent prefix"),
  /** No operation takes effect twice. */
  NO_DUPLICATES("no duplicates"),
  /** All nodes return the same values after faults have healed. */
  CONVERGENCE("convergence"),
  /** Every acknowledged write is visible at the end, unless a newer write replaced it. */
  NO_LOST_WRITES("no lost writes"),
  /** Deleted values do not reappear. */
  NO_RESURRECTION("no resurrection"),
  /** No read returns a value that was never written. */
  NO_INVENTION("no invention"),
  /** Only one lock holder at a time can write to the resource, even if several claim the lock. */
  MUTUAL_EXCLUSION("mutual exclusion"),
  /** A lease lasts for its TTL after the last renewal, and then expires. */
  LEASE_TIME("lease time");

  private final String label;

  Guarantee(String label) {
    this.label = label;
  }

  public String label() {
    return label;
  }

  /** Returns the name used on the command line and in files, such as {@code read-your-writes}. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the guarantee with the given {@link #word}.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Guarantee of(String word) {
    for (Guarantee guarantee : values()) {
      if (guarantee.word().equals(word)) {
        return guarantee;
      }
    }
    throw new IllegalArgumentException(
        "unknown guarantee \"%s\"; expected one of %s"
            .formatted(word, Arrays.stream(values()).map(Guarantee::word).toList()));
  }
}
