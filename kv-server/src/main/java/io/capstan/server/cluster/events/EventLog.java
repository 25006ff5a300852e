package io.capstan.server.cluster.events;

import io.capstan.v1.ClusterEvent;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The latest events that a node has seen, in memory. Each kind has its own limit, so that elections
 * never displace the failure that caused them. Thread-safe.
 */
public final class EventLog {
  static final int EVENTS_PER_KIND_MAX = 100;

  private final InstantSource clock;
  private final Map<Event.Kind, Deque<ClusterEvent>> kept = new EnumMap<>(Event.Kind.class);

  public EventLog(InstantSource clock) {
    this.clock = clock;
  }

  void add(Event event) {
    add(event, 0);
  }

  synchronized void add(Event event, long agoMillis) {
    Deque<ClusterEvent> events = kept.computeIfAbsent(event.kind(), unused -> new ArrayDeque<>());
    events.add(event.at(clock.millis() - agoMillis));
    if (events.size() > EVENTS_PER_KIND_MAX) {
      events.remove();
    }
  }

  /** Returns the events, oldest first. */
  public synchronized List<ClusterEvent> list() {
    return kept.values().stream()
        .flatMap(Deque::stream)
        .sorted(Comparator.comparingLong(ClusterEvent::getTimeMillis))
        .toList();
  }
}
