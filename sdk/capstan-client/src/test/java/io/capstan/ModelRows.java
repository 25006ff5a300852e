package io.capstan;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A keyspace of numbers and its change feed, in memory, with which {@link ModelRun} compares. */
final class ModelRows {
  /** A row. TTLs are whole days, so that they look the same throughout a test. */
  record Row(String key, long value, long ttlDays) {
    static Row of(Entry<String, Long> entry) {
      long days =
          entry
              .expiresAt()
              .map(expiry -> Duration.between(Instant.now(), expiry).plusHours(12).toDays())
              .orElse(0L);
      return new Row(entry.key(), entry.value(), days);
    }
  }

  private final NavigableMap<String, Row> rows = new TreeMap<>();

  /** Each key's values since the start, with empty for a removal. */
  private final Map<String, List<Optional<Long>>> changes = new HashMap<>();

  /** Returns the same rows without their changes. */
  ModelRows copy() {
    ModelRows copy = new ModelRows();
    copy.rows.putAll(rows);
    return copy;
  }

  Optional<Row> row(String key) {
    return Optional.ofNullable(rows.get(key));
  }

  Optional<Long> get(String key) {
    return row(key).map(Row::value);
  }

  Map<String, Long> getAll(List<String> keys) {
    Map<String, Long> found = new HashMap<>();
    keys.forEach(key -> get(key).ifPresent(value -> found.put(key, value)));
    return found;
  }

  List<Row> scan(Predicate<String> range, boolean reverse, int limit) {
    return (reverse ? rows.descendingMap() : rows)
        .values().stream().filter(row -> range.test(row.key)).limit(limit).toList();
  }

  List<Optional<Long>> changes(String key) {
    return changes.computeIfAbsent(key, absent -> new ArrayList<>());
  }

  void put(String key, long value, Duration ttl) {
    rows.put(key, new Row(key, value, ttl.toDays()));
    changes(key).add(Optional.of(value));
  }

  /** Writes a value. Only a new row gets the TTL. */
  void putKeepingExpiry(String key, long value, Duration ttl) {
    put(key, value, row(key).map(row -> Duration.ofDays(row.ttlDays)).orElse(ttl));
  }

  long increment(String key, long delta, Duration ttl) {
    long sum = get(key).orElse(0L) + delta;
    putKeepingExpiry(key, sum, ttl);
    return sum;
  }

  boolean delete(String key) {
    return rows.remove(key) != null && changes(key).add(Optional.empty());
  }

  /** Applies the writes that were made to a copy, as one change of each key. */
  void commit(ModelRows copy) {
    for (String key : copy.changes.keySet()) {
      copy.row(key)
          .ifPresentOrElse(
              row -> put(key, row.value, Duration.ofDays(row.ttlDays)), () -> delete(key));
    }
  }
}
