package io.capstan.jepsen.checker;

import io.capstan.jepsen.history.Operation;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The checker of monotonic reads for grow-only sets and counters, where each process is a session.
 * No operation removes anything, so a read must include everything that its session has read before
 * from the same key. That includes the effects of indeterminate writes.
 */
public final class MonotonicReads {
  private static final String CHECKED = "reads after own reads";
  private static final int SHOWN_MAX = 5;

  private MonotonicReads() {}

  private record SessionKey(int process, String key) {
    static SessionKey of(Operation read) {
      return new SessionKey(read.invoke().process(), read.invoke().key());
    }
  }

  /**
   * Checks that no element disappears from a session's reads of a set.
   *
   * @param operations the operations in invocation order; a read of null is an empty set
   */
  public static Verdict ofSets(List<Operation> operations) {
    Tally reads = new Tally(CHECKED);
    Map<SessionKey, Map<String, Operation>> lastReadByElement = new HashMap<>();
    for (Operation read : Convergence.reads(operations, 0)) {
      List<String> elements = Elements.of(read.end().value());
      Map<String, Operation> seen =
          lastReadByElement.computeIfAbsent(SessionKey.of(read), added -> new LinkedHashMap<>());
      if (!seen.isEmpty()) {
        Set<String> found = Set.copyOf(elements);
        List<Map.Entry<String, Operation>> missing =
            seen.entrySet().stream().filter(each -> !found.contains(each.getKey())).toList();
        reads.record(
            !missing.isEmpty(), missing.isEmpty() ? "" : explain(read, found.isEmpty(), missing));
      }
      elements.forEach(element -> seen.put(element, read));
    }
    return reads.verdict();
  }

  private static String explain(
      Operation read, boolean empty, List<Map.Entry<String, Operation>> missing) {
    String shown =
        missing.stream().limit(SHOWN_MAX).map(Map.Entry::getKey).collect(Collectors.joining(", "));
    String more =
        missing.size() > SHOWN_MAX ? " and " + (missing.size() - SHOWN_MAX) + " more" : "";
    return "process %d read key %s %s at event %d, although it had seen %s at event %d and nothing was removed"
        .formatted(
            read.invoke().process(),
            read.invoke().key(),
            empty ? "as empty" : "without " + shown + more,
            read.start() + 1,
            missing.get(0).getKey(),
            missing.get(0).getValue().start() + 1);
  }

  /**
   * Checks that a session's reads of a counter never decrease.
   *
   * @param operations the operations in invocation order; a read of null is 0
   */
  public static Verdict ofCounters(List<Operation> operations) {
    Tally reads = new Tally(CHECKED);
    Map<SessionKey, Operation> highestRead = new HashMap<>();
    for (Operation read : Convergence.reads(operations, 0)) {
      Operation highest = highestRead.get(SessionKey.of(read));
      boolean decreased = highest != null && count(read) < count(highest);
      if (highest != null) {
        reads.record(decreased, decreased ? explain(read, highest) : "");
      }
      if (!decreased && count(read) > 0) {
        highestRead.put(SessionKey.of(read), read);
      }
    }
    return reads.verdict();
  }

  private static String explain(Operation read, Operation highest) {
    return "process %d read key %s as %d at event %d, although it had seen %d at event %d and nothing was subtracted"
        .formatted(
            read.invoke().process(),
            read.invoke().key(),
            count(read),
            read.start() + 1,
            count(highest),
            highest.start() + 1);
  }

  private static long count(Operation read) {
    String value = read.end().value();
    return value == null ? 0 : Long.parseLong(value);
  }
}
