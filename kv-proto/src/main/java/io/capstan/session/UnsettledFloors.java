package io.capstan.session;

import io.capstan.version.Stamp;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The floors of the unsettled rows that a session has seen in one EVENTUAL keyspace.
 *
 * @param exact the stamps by key hash
 * @param evicted an upper bound on the stamps of all other keys, or empty if there are none
 */
public record UnsettledFloors(Map<Long, Stamp> exact, Optional<Stamp> evicted) {
  public UnsettledFloors {
    exact = Map.copyOf(exact);
  }

  UnsettledFloors merge(UnsettledFloors other) {
    Map<Long, Stamp> both = new HashMap<>(exact);
    other.exact.forEach(
        (key, stamp) -> both.merge(key, stamp, BinaryOperator.maxBy(Comparator.naturalOrder())));
    return new UnsettledFloors(
        both,
        Stream.concat(evicted.stream(), other.evicted.stream()).max(Comparator.naturalOrder()));
  }
}
