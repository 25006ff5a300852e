package io.capstan.jepsen.checker.feed;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.version.Staleness;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The check of BOUNDED reads through near caches, on registers with unique values. */
public final class CacheChecker {
  /** The {@link Event#node} of a response that came from a cache. */
  public static final String CACHE = "cache";

  private CacheChecker() {}

  /**
   * Checks the bound. Without a violation, the verdict is UNKNOWN unless the cache of every client
   * returned at least {@code valuesMin} different values, and so was both used and updated.
   */
  public static Verdict check(History history, Duration bound, int valuesMin) {
    List<Operation> reads =
        history.operations().stream()
            .filter(one -> one.invoke().operation().equals("read"))
            .toList();
    Staleness staleness = Staleness.of(history);
    return Verdict.worst(
        List.of(
            staleness.within(bound), wereWritten(reads, staleness), usedCaches(reads, valuesMin)));
  }

  public static boolean isHit(Operation read) {
    return read.acknowledged() && read.end().node().equals(CACHE);
  }

  /** Reports the reads that have no staleness, because no write explains them. */
  private static Verdict wereWritten(List<Operation> reads, Staleness staleness) {
    Set<Operation> measured =
        staleness.reads().stream().map(Staleness.Read::operation).collect(Collectors.toSet());
    Tally tally = new Tally("reads");
    reads.stream()
        .filter(Operation::acknowledged)
        .forEach(read ->
            tally.record(
                !measured.contains(read), read + " returned a value that was never committed"));
    return tally.verdict();
  }

  private static Verdict usedCaches(List<Operation> reads, int valuesMin) {
    Map<String, List<Operation>> byClient =
        reads.stream()
            .collect(
                Collectors.groupingBy(
                    read -> read.invoke().node(), TreeMap::new, Collectors.toList()));
    List<Verdict> verdicts = new ArrayList<>();
    byClient.forEach((client, own) -> {
      long values =
          own.stream()
              .filter(CacheChecker::isHit)
              .map(read -> read.end().value())
              .distinct()
              .count();
      if (values < valuesMin) {
        verdicts.add(
            new Verdict(
                Verdict.Kind.UNKNOWN,
                "the cache at %s returned %d different values, fewer than %d"
                    .formatted(client, values, valuesMin)));
      }
    });
    return Verdict.worst(verdicts);
  }
}
