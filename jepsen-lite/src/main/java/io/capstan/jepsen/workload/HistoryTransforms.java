package io.capstan.jepsen.workload;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Position;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/** Transformations that prepare a history for a checker. All events keep their positions. */
final class HistoryTransforms {
  private HistoryTransforms() {}

  /** Keeps only the events of the keys that match the predicate. */
  static History filterKeys(Predicate<String> keys, History history) {
    List<Event> events = new ArrayList<>();
    List<Position> positions = new ArrayList<>();
    for (int i = 0; i < history.events().size(); i++) {
      Event event = history.events().get(i);
      if (keys.test(event.key())) {
        events.add(event);
        positions.add(history.positions().get(i));
      }
    }
    return new History(events, positions, history.clockSlackNanos());
  }

  /** Replaces null read results with the given empty value. */
  static History emptyAs(String empty, History history) {
    return mapReads(
        history,
        (invoke, end) -> end.value() == null ? end.end(Event.Type.OK, end.nanos(), empty) : end);
  }

  /** Marks the reads that do not match the predicate as indeterminate, dropping their results. */
  static History filterReads(Predicate<Event> reads, History history) {
    return mapReads(
        history,
        (invoke, end) -> reads.test(invoke) ? end : end.end(Event.Type.INFO, end.nanos(), null));
  }

  /** Drops unparsable results. A read becomes indeterminate; any other operation stays OK. */
  static History keepParsable(Predicate<String> readable, History history) {
    return mapResponses(
        history,
        (invoke, end) -> {
          if (end.value() == null || readable.test(end.value())) {
            return end;
          }
          Event.Type type = isRead(invoke) ? Event.Type.INFO : Event.Type.OK;
          return end.end(type, end.nanos(), null);
        });
  }

  private static boolean isRead(Event invoke) {
    return invoke.operation().equals("read");
  }

  private static History mapReads(History history, BinaryOperator<Event> change) {
    return mapResponses(history, (invoke, end) -> isRead(invoke) ? change.apply(invoke, end) : end);
  }

  /** Replaces every OK event with {@code change.apply(invocation, event)}. */
  static History mapResponses(History history, BinaryOperator<Event> change) {
    Map<Integer, Event> latest = new HashMap<>();
    List<Event> events = new ArrayList<>(history.events().size());
    for (Event event : history.events()) {
      Event invoke = latest.get(event.process());
      if (event.type() == Event.Type.INVOKE) {
        latest.put(event.process(), event);
      }
      boolean isResponse = event.type() == Event.Type.OK && invoke != null;
      events.add(isResponse ? change.apply(invoke, event) : event);
    }
    return new History(events, history.positions(), history.clockSlackNanos());
  }
}
