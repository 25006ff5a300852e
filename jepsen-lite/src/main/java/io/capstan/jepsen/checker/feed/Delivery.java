package io.capstan.jepsen.checker.feed;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An event that a reader received from a change feed.
 *
 * @param value the row's new value, or null if the row was removed
 * @param expires whether the new row has a TTL
 * @param version the version of the write, or empty for an expiry
 * @param transaction the transaction's id, or empty for none
 */
public record Delivery(
    long position,
    Cause cause,
    String key,
    @Nullable String value,
    boolean expires,
    String version,
    String transaction) {
  /** The kinds of events. EXISTING is a row of an initial scan. */
  public enum Cause {
    PUT,
    DELETE,
    EXPIRY,
    TOUCH,
    EXISTING
  }

  /** Groups events by key, in the order of their arrival. */
  static Map<String, List<Delivery>> byKey(List<Delivery> events) {
    return events.stream()
        .collect(Collectors.groupingBy(Delivery::key, TreeMap::new, Collectors.toList()));
  }

  /** Returns the last event of each row that exists after all events. */
  public static List<Delivery> rowsAfter(List<Delivery> events) {
    return byKey(events).values().stream()
        .map(ofKey -> ofKey.get(ofKey.size() - 1))
        .filter(last -> last.value != null)
        .toList();
  }

  @Override
  public String toString() {
    return "%s %s%s at position %d"
        .formatted(cause, key, value == null ? "" : " = " + value, position);
  }
}
