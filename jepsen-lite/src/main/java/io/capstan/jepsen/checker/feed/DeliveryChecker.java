package io.capstan.jepsen.checker.feed;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.feed.Delivery.Cause;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The check that each acknowledged write arrives exactly once, an indeterminate one at most once,
 * and a failed one never. The events of a key must respect the real-time order of its writes.
 *
 * <p>A {@code write} has a unique value. A {@code delete} or {@code touch} returns its version, or
 * null if there was no row. Other operations are ignored. The reader must have started on the empty
 * keyspace.
 */
public final class DeliveryChecker {
  private static final Map<String, Cause> CAUSES =
      Map.of("write", Cause.PUT, "delete", Cause.DELETE, "touch", Cause.TOUCH);

  private final Tally tally = new Tally("deliveries");

  /** The operations whose event has not been found yet, in invocation order. */
  private final Map<Signature, Deque<Operation>> unmatched = new LinkedHashMap<>();

  /**
   * The link between an operation and its event. The id is a value, a version, or null if unknown.
   */
  private record Signature(Cause cause, String key, @Nullable String id) {}

  private DeliveryChecker() {}

  public static Verdict check(List<Operation> operations, List<Delivery> events) {
    DeliveryChecker checker = new DeliveryChecker();
    operations.forEach(checker::expect);
    Delivery.byKey(events).values().forEach(checker::match);
    checker.unmatched.values().stream()
        .flatMap(Deque::stream)
        .filter(Operation::acknowledged)
        .forEach(lost -> checker.tally.record(true, "no event arrived for " + lost));
    return checker.tally.verdict();
  }

  private void expect(Operation operation) {
    Cause cause = CAUSES.get(operation.invoke().operation());
    String id = cause == Cause.PUT ? operation.invoke().value() : operation.end().value();
    if (cause != null && (id != null || operation.unknown())) {
      unmatched
          .computeIfAbsent(
              new Signature(cause, operation.invoke().key(), id), added -> new ArrayDeque<>())
          .add(operation);
    }
  }

  private void match(List<Delivery> ofKey) {
    Operation latest = null;
    for (Delivery event : ofKey) {
      if (event.cause() == Cause.EXPIRY) {
        continue;
      }
      Operation source =
          take(event, event.cause() == Cause.PUT ? event.value() : event.version())
              .or(() -> take(event, null))
              .orElse(null);
      if (source == null) {
        tally.record(true, event + " is a duplicate, or no request caused it");
      } else if (source.end().type() == Event.Type.FAIL) {
        tally.record(
            true,
            "%s arrived although its write failed: %s, %s"
                .formatted(event, source, source.end().receipt()));
      } else {
        tally.record(
            latest != null && source.finish() < latest.start(),
            "the event of %s arrived after that of the later %s".formatted(source, latest));
        latest = latest == null || source.start() > latest.start() ? source : latest;
      }
    }
  }

  private Optional<Operation> take(Delivery event, @Nullable String id) {
    return Optional.ofNullable(unmatched.get(new Signature(event.cause(), event.key(), id)))
        .map(Deque::poll);
  }

  /** Checks that each event can follow the previous one of its key. This covers expiries. */
  public static Verdict checkTransitions(List<Delivery> events) {
    Tally tally = new Tally("transitions");
    Map<String, Delivery> last = new HashMap<>();
    for (Delivery event : events) {
      Delivery previous = last.put(event.key(), event);
      tally.record(
          previous == null ? event.cause() != Cause.PUT : !canFollow(event, previous),
          event + " cannot follow " + Objects.toString(previous, "an absent row"));
    }
    return tally.verdict();
  }

  private static boolean canFollow(Delivery event, Delivery previous) {
    return event.position() > previous.position()
        && switch (event.cause()) {
          case PUT -> true;
          case DELETE -> previous.value() != null;
          case EXPIRY -> previous.expires();
          case TOUCH -> previous.value() != null && previous.value().equals(event.value());
          case EXISTING -> false;
        };
  }
}
