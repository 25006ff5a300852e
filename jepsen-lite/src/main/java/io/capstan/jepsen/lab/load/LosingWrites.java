package io.capstan.jepsen.lab.load;

import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The acknowledged writes that lost a conflict, checked against the conflict journals. Every
 * overwritten write counts as a conflict loser, so all writes must have unique values and be blind:
 * no writer may have seen the row that it replaced.
 *
 * @param count the number of losing writes
 * @param missing the losing writes that are not in any journal, sorted by key and value
 * @param evicted the sum of the nodes' eviction counts; an upper bound on the number of evicted
 *     writes, because a write evicted by several nodes counts once for each
 */
public record LosingWrites(long count, List<Write> missing, long evicted) {
  public record Write(String key, String value) {}

  /** The intended size of the journals. */
  public enum Journal {
    /** Large enough for all writes, so evictions do not account for missing ones. */
    AMPLE,
    SMALL
  }

  public enum Verdict {
    /** Every losing write is in a journal or may have been evicted. */
    ACCOUNTED,
    /** A losing write is neither in a journal nor accounted for by evictions. */
    LOST,
    /** Inconclusive: no write lost a conflict. */
    UNCONTESTED,
    /** Inconclusive: the small journals contain every losing write, so eviction was not tested. */
    UNFILLED
  }

  /**
   * Determines the losing writes.
   *
   * @param holding the final value of each key
   * @param journalled the union of all nodes' journals
   */
  public static LosingWrites of(
      Set<Write> acknowledged, Set<Write> holding, Set<Write> journalled, long evicted) {
    List<Write> losers = acknowledged.stream().filter(write -> !holding.contains(write)).toList();
    List<Write> missing =
        losers.stream()
            .filter(write -> !journalled.contains(write))
            .sorted(Comparator.comparing(Write::key).thenComparing(Write::value))
            .toList();
    return new LosingWrites(losers.size(), missing, evicted);
  }

  public Verdict verdict(Journal journal) {
    if (count == 0) {
      return Verdict.UNCONTESTED;
    }
    if (missing.size() > (journal == Journal.SMALL ? evicted : 0)) {
      return Verdict.LOST;
    }
    return journal == Journal.SMALL && missing.isEmpty() ? Verdict.UNFILLED : Verdict.ACCOUNTED;
  }
}
