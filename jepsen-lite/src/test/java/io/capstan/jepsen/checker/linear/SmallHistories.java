package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Enumerates all histories with a given number of operations and bounded concurrency. */
final class SmallHistories {
  /** An operation and its result, without timing. */
  record Kind(
      String operation, @Nullable String value, Event.Type end, @Nullable String returning) {
    static Kind ok(String operation, @Nullable String value) {
      return new Kind(operation, value, Event.Type.OK, value);
    }

    static Kind returning(String operation, @Nullable String value, @Nullable String returning) {
      return new Kind(operation, value, Event.Type.OK, returning);
    }

    static Kind info(String operation, @Nullable String value) {
      return new Kind(operation, value, Event.Type.INFO, null);
    }
  }

  private final List<Kind> kinds;
  private final int openMax;
  private final Consumer<History> sink;
  private final List<Event> events = new ArrayList<>();
  private final List<Integer> open = new ArrayList<>();
  private final List<Kind> chosen = new ArrayList<>();

  private SmallHistories(List<Kind> kinds, int openMax, Consumer<History> sink) {
    this.kinds = kinds;
    this.openMax = openMax;
    this.sink = sink;
  }

  static void forEach(List<Kind> kinds, int operations, int openMax, Consumer<History> sink) {
    new SmallHistories(kinds, openMax, sink).extend(operations);
  }

  private void extend(int toBegin) {
    if (toBegin == 0 && open.isEmpty()) {
      sink.accept(History.recorded(events));
      return;
    }
    for (int i = 0; i < open.size(); i++) {
      int process = open.remove(/* index */ i);
      Kind kind = chosen.get(process);
      events.add(invoke(process, kind).end(kind.end(), events.size(), kind.returning()));
      extend(toBegin);
      events.remove(events.size() - 1);
      open.add(i, process);
    }
    if (toBegin > 0 && open.size() < openMax) {
      kinds.forEach(kind -> begin(kind, toBegin));
    }
  }

  private void begin(Kind kind, int toBegin) {
    int process = chosen.size();
    chosen.add(kind);
    open.add(process);
    events.add(invoke(process, kind));
    extend(toBegin - 1);
    events.remove(events.size() - 1);
    open.remove(/* index */ open.size() - 1);
    chosen.remove(process);
  }

  private Event invoke(int process, Kind kind) {
    return new Event(
        Event.Type.INVOKE, process, events.size(), "", "", kind.operation(), "k", kind.value());
  }
}
