package io.capstan.jepsen.checker;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The checker of read-your-writes for grow-only sets and counters, where each process is a session.
 * Operations must be in invocation order.
 */
public final class OwnWrites {
  private static final String CHECKED = "reads after own writes";

  private OwnWrites() {}

  private record SessionKey(int process, String key) {}

  /** Checks that each read has every element that its session has added. */
  public static Verdict ofSets(List<Operation> operations) {
    Tally reads = new Tally(CHECKED);
    for (List<Operation> session : bySessionAndKey(operations)) {
      Set<String> added = new TreeSet<>();
      for (Operation one : session) {
        if (!isRead(one)) {
          added.add(String.valueOf(one.invoke().value()));
        } else if (!added.isEmpty()) {
          Set<String> missing = new TreeSet<>(added);
          Elements.of(one.end().value()).forEach(missing::remove);
          reads.record(!missing.isEmpty(), one + " lacks " + missing);
        }
      }
    }
    return reads.verdict();
  }

  /** Checks that each read is at least the session's previous read plus its increments since. */
  public static Verdict ofCounters(List<Operation> operations) {
    Tally reads = new Tally(CHECKED);
    for (List<Operation> session : bySessionAndKey(operations)) {
      long previous = 0;
      long added = 0;
      for (Operation one : session) {
        if (!isRead(one)) {
          added += number(one.invoke());
          continue;
        }
        long least = previous + added;
        previous = number(one.end());
        if (added > 0) {
          reads.record(previous < least, one + " is below " + least);
        }
        added = 0;
      }
    }
    return reads.verdict();
  }

  private static Collection<List<Operation>> bySessionAndKey(List<Operation> operations) {
    return operations.stream()
        .filter(Operation::acknowledged)
        .collect(
            Collectors.groupingBy(
                one -> new SessionKey(one.invoke().process(), one.invoke().key()),
                LinkedHashMap::new,
                Collectors.toList()))
        .values();
  }

  private static boolean isRead(Operation operation) {
    return operation.invoke().operation().equals("read");
  }

  private static long number(Event event) {
    return Long.parseLong(Objects.requireNonNullElse(event.value(), "0"));
  }
}
