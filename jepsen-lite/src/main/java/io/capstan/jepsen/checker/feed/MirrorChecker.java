package io.capstan.jepsen.checker.feed;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.feed.Delivery.Cause;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;

/** Comparisons of a reader's events with the rows, and with the events of another reader. */
public final class MirrorChecker {
  private MirrorChecker() {}

  /** Checks that applying the events gives the rows that a scan found after the last write. */
  public static Verdict equalsScan(List<Delivery> events, Map<String, String> scanned) {
    Map<String, Delivery> last = new HashMap<>();
    events.forEach(event -> last.put(event.key(), event));
    Tally tally = new Tally("mirrored keys");
    for (String key : union(last.keySet(), scanned.keySet())) {
      Delivery event = last.get(key);
      tally.record(
          !Objects.equals(event == null ? null : event.value(), scanned.get(key)),
          "the scan found %s for %s, but its last event is %s"
              .formatted(
                  scanned.getOrDefault(key, "no row"), key, Objects.toString(event, "none")));
    }
    return tally.verdict();
  }

  /** Checks that two readers from the same bookmark received the same events for each key. */
  public static Verdict agrees(List<Delivery> events, List<Delivery> reference) {
    return compare(events, reference, MirrorChecker::difference);
  }

  /**
   * Checks that a reader received each key's row as of some instant, and then exactly the later
   * events of a reader that started on the empty keyspace.
   */
  public static Verdict agreesAfterScan(List<Delivery> events, List<Delivery> reference) {
    return compare(events, reference, MirrorChecker::differenceAfterScan);
  }

  private static Verdict compare(
      List<Delivery> events,
      List<Delivery> reference,
      BiFunction<List<Delivery>, List<Delivery>, Optional<String>> difference) {
    Map<String, List<Delivery>> found = Delivery.byKey(events);
    Map<String, List<Delivery>> expected = Delivery.byKey(reference);
    Tally tally = new Tally("event sequences");
    for (String key : union(found.keySet(), expected.keySet())) {
      Optional<String> problem =
          difference.apply(
              found.getOrDefault(key, List.of()), expected.getOrDefault(key, List.of()));
      tally.record(problem.isPresent(), problem.orElse(""));
    }
    return tally.verdict();
  }

  private static Optional<String> difference(List<Delivery> found, List<Delivery> expected) {
    int at = Arrays.mismatch(found.toArray(), expected.toArray());
    return at < 0
        ? Optional.empty()
        : Optional.of(
            "received %s where another reader received %s"
                .formatted(describe(found, at), describe(expected, at)));
  }

  private static Optional<String> differenceAfterScan(
      List<Delivery> found, List<Delivery> expected) {
    boolean existed = !found.isEmpty() && found.get(0).cause() == Cause.EXISTING;
    List<Delivery> changes = found.subList(existed ? 1 : 0, found.size());
    long firstChange = changes.isEmpty() ? Long.MAX_VALUE : changes.get(0).position();
    int earlier =
        (int) expected.stream().takeWhile(event -> event.position() < firstChange).count();
    String scanned = existed ? found.get(0).value() : null;
    String stored = earlier == 0 ? null : expected.get(earlier - 1).value();
    // A scan omits a row that has expired, even if the expiry has yet to be reported.
    boolean hadExpired = !existed && !changes.isEmpty() && changes.get(0).cause() == Cause.EXPIRY;
    if (!hadExpired && !Objects.equals(scanned, stored)) {
      return Optional.of(
          "the initial scan returned %s and was followed by %s, but the change before that was %s"
              .formatted(
                  existed ? found.get(0) : "no row",
                  describe(changes, 0),
                  describe(expected, earlier - 1)));
    }
    return difference(changes, expected.subList(earlier, expected.size()));
  }

  private static String describe(List<Delivery> events, int index) {
    return index >= 0 && index < events.size() ? events.get(index).toString() : "nothing";
  }

  private static Set<String> union(Set<String> some, Set<String> others) {
    Set<String> all = new TreeSet<>(some);
    all.addAll(others);
    return all;
  }
}
