package io.capstan.jepsen.checker.shrink;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Position;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A factory for sub-histories that contain selected operations with all their events. */
final class Subhistories {
  private final History history;

  /** The index of the operation that each event belongs to. */
  private final List<Integer> operationOf = new ArrayList<>();

  Subhistories(History history) {
    this.history = history;
    Map<Integer, Integer> latest = new HashMap<>();
    int invoked = 0;
    for (Event event : history.events()) {
      if (event.type() == Event.Type.INVOKE) {
        latest.put(event.process(), invoked++);
      }
      operationOf.add(latest.get(event.process()));
    }
  }

  /** Returns the sub-history of the given operations. Events keep their source positions. */
  History of(BitSet operations) {
    List<Event> events = new ArrayList<>();
    List<Position> positions = new ArrayList<>();
    for (int i = 0; i < operationOf.size(); i++) {
      if (operations.get(operationOf.get(i))) {
        events.add(history.events().get(i));
        positions.add(history.positions().get(i));
      }
    }
    return new History(events, positions, history.clockSlackNanos());
  }
}
