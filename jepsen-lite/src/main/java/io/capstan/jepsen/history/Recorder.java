package io.capstan.jepsen.history;

import io.capstan.runtime.Ticker;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The recorder of a run's history. Events are ordered and timestamped as they are recorded, so an
 * invocation must be recorded before the request is sent, and a completion after its outcome is
 * known. Thread-safe.
 */
public final class Recorder {
  private final Ticker ticker;
  private final long origin;
  private final List<Event> events = new ArrayList<>();

  /** The number of events of each type. Guarded by {@link #events}. */
  private final Map<Event.Type, Integer> counts = new EnumMap<>(Event.Type.class);

  public Recorder(Ticker ticker) {
    this.ticker = ticker;
    this.origin = ticker.nanos();
  }

  public Event invoke(int process, String operation, String key, @Nullable String value) {
    return invoke(process, "", "", operation, key, value);
  }

  /** Records the invocation of a request by a client that is colocated with {@code node}. */
  public Event invoke(
      int process,
      String node,
      String level,
      String operation,
      String key,
      @Nullable String value) {
    synchronized (events) {
      return add(
          new Event(Event.Type.INVOKE, process, nanos(), node, level, operation, key, value));
    }
  }

  /** Records a completion. May be called again if an indeterminate outcome is resolved. */
  public Event end(Event invoke, Event.Type type, @Nullable String value) {
    synchronized (events) {
      return add(invoke.end(type, nanos(), value));
    }
  }

  /**
   * Records the completion of a request with details from the response.
   *
   * @param servedBy the id of the responding node, or empty if unknown
   * @param receipt the response's receipt, or the error
   */
  public Event end(
      Event invoke, Event.Type type, @Nullable String value, String servedBy, String receipt) {
    synchronized (events) {
      return add(invoke.end(type, nanos(), value).answeredBy(servedBy, receipt));
    }
  }

  public List<Event> events() {
    synchronized (events) {
      return List.copyOf(events);
    }
  }

  public List<Event> eventsFrom(int index) {
    synchronized (events) {
      return List.copyOf(events.subList(index, events.size()));
    }
  }

  public int count(Event.Type type) {
    synchronized (events) {
      return counts.getOrDefault(type, 0);
    }
  }

  private Event add(Event event) {
    events.add(event);
    counts.merge(event.type(), 1, Integer::sum);
    return event;
  }

  /** Returns the history's time, in nanoseconds since this recorder was created. */
  public long nanos() {
    return ticker.nanos() - origin;
  }
}
