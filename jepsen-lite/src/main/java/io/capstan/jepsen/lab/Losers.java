package io.capstan.jepsen.lab;

import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The acknowledged writes that do not hold in the end, judged against the journals of conflicts.
 * Pure. Values must be unique, and no writer may have seen the row that it replaced.
 *
 * @param count how many there are
 * @param missing those that no journal has, by key and value
 * @param evicted what the nodes have counted, added up. A write that several nodes evicted counts
 *     several times, so this is an upper bound
 */
record Losers(long count, List<Write> missing, long evicted) {
  /** A value under its key. */
  record Write(String key, String value) {}

  /** How large the journals are meant to be. */
  enum Journal {
    /** It has room for all writes, so an eviction excuses nothing. */
    AMPLE,
    SMALL
  }

  enum Verdict {
    /** Each loser is in a journal, or may be one of the evicted. */
    ACCOUNTED,
    /** A loser is gone without a trace. */
    LOST,
    /** No write has lost, so nothing was shown. */
    UNCONTESTED,
    /** Small journals have all losers, so nothing was shown of evictions. */
    UNFILLED
  }

  /**
   * Finds them.
   *
   * @param holding the final value of each key
   * @param journalled what any node has in its journal
   */
  static Losers of(
      Set<Write> acknowledged, Set<Write> holding, Set<Write> journalled, long evicted) {
    List<Write> losers = acknowledged.stream().filter(write -> !holding.contains(write)).toList();
    List<Write> missing =
        losers.stream()
            .filter(write -> !journalled.contains(write))
            .sorted(Comparator.comparing(Write::key).thenComparing(Write::value))
            .toList();
    return new Losers(losers.size(), missing, evicted);
  }

  Verdict verdict(Journal journal) {
    if (count == 0) {
      return Verdict.UNCONTESTED;
    }
    if (missing.size() > (journal == Journal.SMALL ? evicted : 0)) {
      return Verdict.LOST;
    }
    return journal == Journal.SMALL && missing.isEmpty() ? Verdict.UNFILLED : Verdict.ACCOUNTED;
  }
}
