package io.capstan.jepsen.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A sequence of events in real-time order, with their source positions.
 *
 * @param positions the position of each event in its file
 * @param clockSlackNanos how far an event's time may precede that of an earlier event
 */
public record History(List<Event> events, List<Position> positions, long clockSlackNanos) {
  public History {
    if (events.size() != positions.size()) {
      throw new IllegalArgumentException(
          events.size() + " events at " + positions.size() + " positions");
    }
    events = List.copyOf(events);
    positions = List.copyOf(positions);
  }

  /** Returns a history of in-memory events, whose line numbers are their one-based indexes. */
  public static History recorded(List<Event> events) {
    List<Position> positions = new ArrayList<>(events.size());
    for (int i = 0; i < events.size(); i++) {
      positions.add(new Position(i + 1, 1));
    }
    return new History(events, positions, 0);
  }

  /**
   * Pairs invocations with their completions, in invocation order.
   *
   * @throws MalformedHistoryException if a completion has no invocation, a process has two requests
   *     in flight, or time goes backward
   */
  public List<Operation> operations() {
    Pairing pairing = new Pairing();
    for (int i = 0; i < events.size(); i++) {
      pairing.add(i, events.get(i));
    }
    return pairing.operations;
  }

  /** Returns an exception that reports a semantic error at the position of an event. */
  public MalformedHistoryException malformedAt(int event, String problem) {
    return new MalformedHistoryException(positions.get(event), problem);
  }

  private final class Pairing {
    private final List<Operation> operations = new ArrayList<>();

    /** The index in {@code operations} of each process's latest operation. */
    private final Map<Integer, Integer> latest = new HashMap<>();

    private final Set<Integer> open = new HashSet<>();
    private long newest = Long.MIN_VALUE;

    void add(int eventIndex, Event event) {
      requireMonotonic(eventIndex, event.nanos());
      if (event.type() == Event.Type.INVOKE) {
        begin(eventIndex, event);
      } else {
        end(eventIndex, event);
      }
    }

    private void begin(int eventIndex, Event event) {
      if (!open.add(event.process())) {
        throw malformedAt(
            eventIndex, "process " + event.process() + " already has a request in flight");
      }
      latest.put(event.process(), operations.size());
      operations.add(Operation.open(event, eventIndex));
    }

    private void end(int eventIndex, Event event) {
      Integer index = latest.get(event.process());
      open.remove(event.process());
      if (index == null || operations.get(index).finish() != Operation.NEVER) {
        throw malformedAt(
            eventIndex, "process " + event.process() + " has a completion without an invocation");
      }
      operations.set(index, operations.get(index).ended(event, eventIndex));
    }

    private void requireMonotonic(int eventIndex, long nanos) {
      if (newest != Long.MIN_VALUE && newest - nanos > clockSlackNanos) {
        throw malformedAt(
            eventIndex, "the clock goes back by %d ns, to %d".formatted(newest - nanos, nanos));
      }
      newest = Math.max(newest, nanos);
    }
  }
}
