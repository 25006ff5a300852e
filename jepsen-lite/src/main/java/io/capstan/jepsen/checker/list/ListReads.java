package io.capstan.jepsen.checker.list;

import io.capstan.jepsen.checker.Elements;
import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The verdicts on reads of append-only lists, which apply at every consistency level.
 *
 * @param consistentPrefix of any two reads of a key, one is a prefix of the other
 * @param noDuplicates no read contains an element more often than it may have been appended
 */
public record ListReads(Verdict consistentPrefix, Verdict noDuplicates) {
  /**
   * Checks the single-key {@code append} and {@code read} operations, and ignores all others.
   *
   * @throws IllegalArgumentException if a read did not return a sequence
   */
  public static ListReads of(List<Operation> operations) {
    Map<String, List<Read>> readsByKey = new HashMap<>();
    Map<String, Map<String, Integer>> appendsByKey = new HashMap<>();
    for (Operation operation : operations) {
      String key = operation.invoke().key();
      boolean possible = operation.acknowledged() || operation.unknown();
      if (operation.invoke().operation().equals("append") && possible) {
        appendsByKey
            .computeIfAbsent(key, added -> new HashMap<>())
            .merge(String.valueOf(operation.invoke().value()), 1, Integer::sum);
      } else if (operation.invoke().operation().equals("read") && operation.acknowledged()) {
        readsByKey.computeIfAbsent(key, added -> new ArrayList<>()).add(read(operation));
      }
    }
    Tally prefixes = new Tally("reads of lists");
    Tally duplicates = new Tally("reads of lists");
    readsByKey.forEach((key, reads) -> {
      comparePrefixes(reads, prefixes);
      countElements(reads, appendsByKey.getOrDefault(key, Map.of()), duplicates);
    });
    return new ListReads(prefixes.verdict(), duplicates.verdict());
  }

  private record Read(Operation operation, List<String> elements) {}

  private static Read read(Operation operation) {
    return new Read(operation, Elements.of(operation.end().value()));
  }

  /** Compares each read with the next longer one only, because the prefix order is transitive. */
  private static void comparePrefixes(List<Read> reads, Tally prefixes) {
    List<Read> byLength = new ArrayList<>(reads);
    byLength.sort(Comparator.comparingInt(read -> read.elements().size()));
    for (int i = 0; i < byLength.size(); i++) {
      Read shorter = byLength.get(i);
      Read longer = byLength.get(Math.min(i + 1, byLength.size() - 1));
      List<String> prefix = longer.elements().subList(0, shorter.elements().size());
      prefixes.record(
          !prefix.equals(shorter.elements()),
          shorter.operation() + " is not a prefix of " + longer.operation());
    }
  }

  private static void countElements(
      List<Read> reads, Map<String, Integer> appends, Tally duplicates) {
    for (Read read : reads) {
      Map<String, Integer> counts = new HashMap<>();
      Set<String> duplicated = new HashSet<>();
      for (String element : read.elements()) {
        int count = counts.merge(element, 1, Integer::sum);
        if (count > appends.getOrDefault(element, 0)) {
          duplicated.add(element);
        }
      }
      duplicates.record(
          !duplicated.isEmpty(),
          read.operation() + " shows " + duplicated + " more often than it was appended");
    }
  }
}
